# A template for the IR of a consumer; see the package comment. The state of SfcLane is a stored format.
ir: sfc/v1
id: lanes
name: lanes
version: 1
types:
  SfcLane: {struct: [{Name: string}, {Position: string}]}
entities:
  SfcLane: {key: SfcLane.key, internal: true}
externs:
  go:errors.New: {params: [string], results: [error], steps: "0", bytes: "64"}
  go:strconv.Itoa: {params: [int], results: [string], steps: "1", bytes: "72"}
funcs:
  SfcLane.key:
    entity: SfcLane
    self: l
    results: [string]
    blocks:
      entry: {end: {return: [{field: [l, Name]}]}}

  # swap is a compare-and-set. It returns the position that the lane has had.
  SfcLane.swap:
    entity: SfcLane
    self: l
    params: [{from: string}, {to: string}]
    results: [string]
    blocks:
      entry: {end: {if: {eq: [{field: [l, Position]}, from]}, then: same, else: other}}
      same:
        do: [{set: {field: [l, Position]}, to: to}]
        end: {return: [from]}
      other: {end: {return: [{field: [l, Position]}]}}

  sfc.newLane:
    creates: SfcLane
    params: [{name: string}]
    results: [ref SfcLane]
    locals: {draft: ptr SfcLane, lane: ref SfcLane}
    blocks:
      entry:
        do: [{new: SfcLane, to: {struct: SfcLane, fields: {Name: name}}, into: draft}]
        end: {create: draft, into: lane, then: created}
      created: {end: {return: [lane]}}

  {{printf "%q" .Name}}:
    exported: true
    params:
      - {lane: string}
      - {from: string}
      - {to: string}
      - {values: {{printf "%q" .Values}}}
      {{- if .TakesRecord}}
      - {records: list SfcTopic.Record}
      {{- end}}
    results: [string, error]
    locals: {l: ref SfcLane, found: bool, had: string, i: int, err: error, caught: panic, number: string}
    blocks:
      entry:
        do: [{set: l, to: {ref: SfcLane, key: lane}}]
        end: {exists: l, into: found, then: looked}
      looked: {end: {if: found, then: compare, else: create}}
      create:
        do: [{call: sfc.newLane, args: [lane], into: [_]}]
        end: {jump: compare}
      compare: {end: {invoke: SfcLane.swap, on: l, args: [from, to], into: [had], then: compared}}
      compared:
        do: [{set: i, to: {int: 0}}, {set: err, to: {nil: error}}]
        end: {if: {eq: [had, from]}, then: loop, else: moved}
      moved: {end: {return: [had, {nil: error}]}}
      loop: {end: {if: {lt: [i, {len: values}]}, then: run, else: done}}
      run:
        unwind: {to: panicked, into: caught}
        do:
          - call: {{printf "%q" .Function}}
            args: [{index: [values, i]}{{if .TakesRecord}}, {index: [records, i]}{{end}}]
            into: [{{.Results}}]
        end: {if: {isnil: err}, then: next, else: failed}
      next:
        do: [{set: i, to: {add: [i, {int: 1}]}}]
        end: {jump: loop}
      done: {end: {return: [to, {nil: error}]}}
      panicked: {end: {if: {eq: [{len: values}, {int: 1}]}, then: resume, else: recover}}
      resume: {end: {repanic: caught}}
      recover:
        do: [{recover: caught, into: _}]
        end: {jump: blame}
      failed: {end: {if: {eq: [{len: values}, {int: 1}]}, then: fail, else: blame}}
      blame:
        do:
          - {extern: go:strconv.Itoa, args: [i], into: [number]}
          - {extern: go:errors.New, args: [{add: [{string: {{printf "%q" .FailedAt}}}, number]}], into: [err]}
        end: {jump: fail}
      fail: {end: {return: [{string: ""}, err]}}
