// This file has the form that calls a function, method or constructor.
import { useRef, useState } from 'preact/hooks'
import { get, parse, path, send, write } from './api.js'
import { Attach, Called } from './called.tsx'
import { Entity, Trouble, Value, duration, link, useFocus, useLive } from './parts.jsx'
import { typeText } from './program.js'

// Signature shows a function with its parameters and result.
export const Signature = ({ f }) => <code class="signature">
  <b>{f.short}</b>({f.params.map((p, i) => <>{i > 0 && ', '}{p.name} <i>{typeText(p.schema)}</i></>)}) <i>{typeText(f.result)}</i>{f.process && <> <span class="badge">process</span></>}
</code>

// kindOf returns which input a schema has: number, flag, text, lines (one element a line) or json.
function kindOf(schema, program) {
  schema = program.resolve(schema)
  if (schema.type === 'integer' || schema.oneOf) return 'number'
  if (schema.type === 'boolean') return 'flag'
  if (schema.type === 'string') return 'text'
  if (schema.type === 'array' && ['number', 'text'].includes(kindOf(schema.items ?? {}, program))) return 'lines'
  return 'json'
}

// encode returns the JSON text of what was typed for a schema. The API checks it, so that there is one place for that.
function encode(typed, schema, program) {
  switch (kindOf(schema, program)) {
    case 'number': {
      const text = typed.trim()
      if (text === '') return 'null'
      return /^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$/.test(text) ? text : write(text)
    }
    case 'flag': return typed ? 'true' : 'false'
    case 'text': return typed === '' && schema.nullable ? 'null' : write(typed)
    case 'lines': return '[' + typed.split('\n').filter(l => l !== '').map(l => encode(l, program.resolve(schema).items, program)).join(',') + ']'
  }
  return typed.trim() || 'null'
}

// example returns a value with the form of a schema, to begin with.
function example(schema, program, depth = 0) {
  schema = program.resolve(schema) ?? {}
  if (schema.allOf) return schema.nullable && depth > 0 ? null : example(schema.allOf[0], program, depth)
  if (schema.minItems <= 20) return Array.from({ length: schema.minItems }, () => example(schema.items, program, depth + 1))
  if (schema.type === 'object' && schema.properties && depth < 3) {
    return Object.fromEntries(Object.entries(schema.properties).map(([name, s]) => [name, example(s, program, depth + 1)]))
  }
  return { object: {}, array: [], integer: 0, boolean: false, string: schema.nullable ? null : '' }[schema.type] ?? (schema.oneOf ? 0 : null)
}

const blank = (schema, program) => kindOf(schema, program) === 'json' ? write(example(schema, program), 2) : ''

function Input({ name, schema, program, value, set, optional }) {
  const kind = kindOf(schema, program), id = `arg-${name}`, resolved = program.resolve(schema)
  const to = resolved['x-sfc-ref'] ?? resolved.items?.['x-sfc-ref']
  const common = { id, name, value, onInput: e => set(e.currentTarget.value), autocomplete: 'off', spellcheck: false }
  let input
  if (kind === 'flag') input = <input id={id} name={name} type="checkbox" checked={Boolean(value)} onChange={e => set(e.currentTarget.checked)} />
  else if (kind === 'lines' || kind === 'json') input = <textarea {...common} rows={Math.min(12, Math.max(3, String(value).split('\n').length))} />
  else if (to) input = <KeyInput {...common} type={to} />
  else input = <input {...common} inputMode={kind === 'number' ? 'decimal' : undefined} required={kind === 'number' && !schema.nullable} />
  return <div class="field">
    <label for={id}>{name} <span class="dim">{typeText(schema)}{kind === 'lines' && ', one a line'}{kind === 'json' && ', JSON'}{optional && ', may be empty'}</span></label>
    {input}
  </div>
}

// KeyInput is an input for the key of an entity. It suggests keys, if the target can list entities and the client may.
export function KeyInput({ type, id, ...more }) {
  const [typed, setTyped] = useState(false)
  const { value } = useLive(async () => typed ? get(path('v1', type) + '?limit=200') : null, 0, [type, typed])
  return <>
    <input id={id} {...more} list={`${id}-keys`} placeholder={`key of ${type}`} onFocus={() => setTyped(true)} />
    <datalist id={`${id}-keys`}>{value?.entities.map(e => <option value={e.key} />)}</datalist>
  </>
}

// newID returns an id for a request, which makes it safe to send it again.
const newID = () => 'page-' + Array.from(crypto.getRandomValues(new Uint8Array(12)), b => b.toString(16).padStart(2, '0')).join('')

// CallForm calls f. entity is the key of the entity for methods, if it is known already. done is called after each response.
export function CallForm({ f, program, entity, done }) {
  const [key, setKey] = useState(entity ?? '')
  const [values, setValues] = useState(() => f.params.map(p => blank(p.schema, program)))
  const [json, setJSON] = useState(null) // the arguments as text, if the user writes them
  const [outcome, setOutcome] = useState(null)
  const [busy, setBusy] = useState(false)
  const [called, setCalled] = useState(null) // the request that has started a process, and the schema of its result if that is known
  const [waiting, setWaiting] = useState(false)
  const form = useFocus()
  const pending = useRef({}) // the request whose outcome is unknown, and its id
  const args = () => '[' + f.params.map((p, i) => encode(values[i], p.schema, program)).join(', ') + ']'

  function follow(request, wait) {
    setOutcome(null)
    setCalled(request)
    setWaiting(wait)
  }

  async function submit(event) {
    event.preventDefault()
    const at = f.type ? path('v1', f.type, key, f.short) : path('v1', f.short), body = json ?? args()
    if (pending.current.text !== at + body) pending.current = { text: at + body, id: newID() }
    setBusy(true)
    setCalled(null)
    const next = { id: pending.current.id }
    try {
      const response = parse(await send(at, body, { 'Idempotency-Key': next.id, ...(f.process && { Prefer: 'respond-async' }) }))
      if (response.location) {
        pending.current = {}
        setBusy(false)
        return follow({ id: next.id, schema: f.result }, event.submitter?.name !== 'start')
      }
      next.result = response.result
    } catch (problem) {
      next.problem = problem
    }
    const code = next.problem?.code ?? ''
    next.unknown = ['Unreachable', 'Unavailable', 'Overloaded', 'Expired'].includes(code) || code.startsWith('HTTP ') // the last from a proxy
    if (!next.unknown) pending.current = {}
    try {
      next.record = (await get('/v1/requests')).requests.find(r => r.id === next.id)
    } catch { /* the client may not see records, or the program is gone */ }
    setBusy(false)
    setOutcome(next)
    done?.(next)
  }

  return <><form class="call" ref={form} onSubmit={submit}>
    {f.type && entity === undefined && <div class="field">
      <label for="call-key">{f.type} <span class="dim">key</span></label>
      <KeyInput id="call-key" type={f.type} value={key} onInput={e => setKey(e.currentTarget.value)} required autocomplete="off" />
    </div>}
    {json === null
      ? f.params.map((p, i) => <Input key={p.name} {...p} program={program} value={values[i]} set={v => setValues(all => all.with(i, v))} />)
      : <div class="field"><label for="call-json">arguments <span class="dim">JSON: a list, or an object by name</span></label>
        <textarea id="call-json" rows="5" value={json} onInput={e => setJSON(e.currentTarget.value)} spellcheck={false} /></div>}
    <div class="actions">
      <button class="primary" disabled={busy || waiting}>{busy ? 'Running…' : outcome?.unknown ? 'Try again' : f.creates ? `Create ${f.creates}` : `Call ${f.short}`}</button>
      {f.process && <button name="start" disabled={busy || waiting} title="Start the process, and do not wait for its result">Start</button>}
      {f.params.length > 0 && <button type="button" class="quiet" onClick={() => setJSON(json === null ? args() : null)}>{json === null ? 'Write JSON' : 'Use fields'}</button>}
    </div>
    {outcome && <Outcome {...outcome} f={f} program={program} />}
    {called && <Called key={called.id} id={called.id} cancelable={f.process.cancelable} waiting={waiting} setWaiting={wait => { setWaiting(wait); done?.() }}
      show={result => <Value value={result} schema={called.schema} program={program} whole />} />}
  </form>
  {f.process && <Attach attach={id => follow({ id }, true)} />}</>
}

function Outcome({ result, problem, unknown, record, f, program }) {
  if (problem) {
    return <div class="outcome" aria-live="polite"><Trouble problem={problem} />
      <p class="dim">{unknown ? 'It may have run. “Try again” sends the same request id, so it takes effect once.' : <>Nothing was changed.{record && ` It took ${duration(record.seconds)}.`}</>}</p></div>
  }
  return <div class="outcome good" aria-live="polite">
    <div><b>Done</b>{record && ` in ${duration(record.seconds)}`}{result !== null && <>: <Value value={result} schema={f.result} program={program} whole /></>}</div>
    {record?.changed?.length > 0 && <div class="dim">changed {record.changed.map(name => <><Entity name={name} /> </>)}{record.more > 0 && `and ${record.more} more`}</div>}
    {record?.changed?.length === 0 && <div class="dim">changed nothing</div>}
  </div>
}

// Call is the view of one function.
export function Call({ program, name }) {
  const f = program.functions.get(name)
  if (!f) return <p class="notice">The program has no function “{name}” that can be requested.</p>
  return <>
    <header><h1>{f.creates ? <>New <span>{f.creates}</span></> : <>{f.type && <a href={link('type', f.type)}>{f.type}</a>}{f.type && '.'}<span>{f.short}</span></>}</h1>
      <a class="button" href={link('graph', f.name)}>State machine</a></header>
    <p><Signature f={f} /></p>
    <section class="card"><CallForm key={name} f={f} program={program} /></section>
  </>
}
