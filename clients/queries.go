// This file writes the methods with which clients query and list entities. Their names are chosen after those of the program, which
// therefore never yield to them.

package clients

import (
	"fmt"
	"strings"
)

// goQueries has the types and functions of queries. The arguments are the names of the types Query, Page, Match and Group.
const goQueries = `
// A %[1]s selects entities of a type. Its zero value selects all, in the order of their keys.
type %[1]s struct {
	Where      string 'json:"where,omitempty"'      // a CEL expression over the fields of the state
	Order      string 'json:"order,omitempty"'      // the field by which the entities are ordered
	Descending bool   'json:"descending,omitempty"' // the greatest value of that field first
	Limit      int    'json:"limit,omitempty"'      // the length of a page, at most 1000; 0 for 100
	After      string 'json:"after,omitempty"'      // Next of the previous page
	Count      bool   'json:"count,omitempty"'      // a group with the number of entities, instead of them
	Sum        string 'json:"sum,omitempty"'        // likewise, with the sum of this field
	Group      string 'json:"group,omitempty"'      // likewise, with a group for each value of this field or expression

	// Args is a map or struct with values that the expressions can name, as in "City == city". Use it
	// for a user's text, which must not become a part of an expression.
	Args any 'json:"args,omitempty"'
}

// A %[2]s is the result of a query, from one snapshot.
type %[2]s[R, S any] struct {
	Entities []%[3]s[R, S]
	Groups   []%[4]s
	Next     string // After for the next page; empty if there is none
}

// A %[3]s is an entity that a query has found.
type %[3]s[R, S any] struct {
	Ref   *R
	State *S     // nil if it is unreadable
	Error string // why it is
}

// A %[4]s summarizes entities.
type %[4]s struct {
	Value json.RawMessage // of the field that the query names as Group
	Count int
	Sum   json.Number // empty if the sum is shown as no number, such as "$12.50"

	SumJSON json.RawMessage 'json:"-"' // the sum as the type of its field shows it
}

// queryPage returns a page of entities. ref returns the reference for a key.
func queryPage[R, S any](ctx context.Context, t *transport, typ string, q %[1]s, ref func(string) *R) (*%[2]s[R, S], error) {
	var found struct {
		Entities []struct {
			Key, Error string
			State      json.RawMessage
		}
		Groups []struct {
			Value, Sum json.RawMessage
			Count      int
		}
		Next string
	}
	err := t.query(ctx, struct {
		Type string 'json:"type"'
		%[1]s
	}{typ, q}, &found)
	if err != nil {
		return nil, err
	}
	page := &%[2]s[R, S]{Next: found.Next}
	for _, g := range found.Groups {
		var number json.Number
		_ = json.Unmarshal(g.Sum, &number) // other JSON leaves it empty
		page.Groups = append(page.Groups, %[4]s{Value: g.Value, Count: g.Count, Sum: number, SumJSON: g.Sum})
	}
	for _, e := range found.Entities {
		m := %[3]s[R, S]{Ref: ref(e.Key), Error: e.Error}
		if e.Error == "" {
			m.State, m.Error = foundState[S](t, e.State)
		}
		page.Entities = append(page.Entities, m)
	}
	return page, nil
}

// listPages returns the entities on all pages of a query.
func listPages[R, S any](ctx context.Context, first %[1]s, read func(context.Context, %[1]s) (*%[2]s[R, S], error)) iter.Seq2[%[3]s[R, S], error] {
	return func(yield func(%[3]s[R, S], error) bool) {
		for q := first; ; {
			page, err := read(ctx, q)
			if err != nil {
				yield(%[3]s[R, S]{}, err)
				return
			}
			for _, e := range page.Entities {
				if !yield(e, nil) {
					return
				}
			}
			if q.After = page.Next; q.After == "" {
				return
			}
		}
	}
}`

func (w *goWriter) queries() {
	if len(w.entities) == 0 {
		return
	}
	w.imports["encoding/json"] = true
	query, page, entry := unique(w.taken, "Query"), unique(w.taken, "Page"), unique(w.taken, "Match")
	w.linef(strings.ReplaceAll(goQueries, "'", "`"), query, page, entry, unique(w.taken, "Group"))
	for _, e := range w.entities {
		ref := w.names["ref "+e.name]
		w.linef(`
// %[1]s returns a page of the entities of type %[3]s that q selects, or their groups.
func (c *Client) %[1]s(ctx context.Context, q %[4]s) (*%[5]s[%[7]s, %[8]s], error) {
	return queryPage[%[7]s, %[8]s](ctx, c.t, %[3]q, q, func(key string) *%[7]s {
		return &%[7]s{reference{t: c.t, key: key, integer: %[9]t}}
	})
}

// %[2]s returns the entities on all pages of [Client.%[1]s]. Each page is from a snapshot of its own.
func (c *Client) %[2]s(ctx context.Context, q %[4]s) iter.Seq2[%[6]s[%[7]s, %[8]s], error] {
	return listPages(ctx, q, c.%[1]s)
}`, unique(w.methods, "Query"+exported(e.name)), unique(w.methods, "List"+exported(e.name)), e.name, query, page, entry,
			ref, w.names[e.state.Ref], e.key.Type != "string")
	}
}

// tsQueries has the types of queries. The arguments are as for goQueries.
const tsQueries = `
/** Selects entities of a type: without any property all, in the order of their keys. */
export interface %[1]s {
  /** A CEL expression over the fields of the state. */
  where?: string
  /** The field by which the entities are ordered. */
  order?: string
  descending?: boolean
  /** The length of a page: at most 1000, and 100 by default. */
  limit?: number
  /** The property next of the previous page. */
  after?: string
  /** Asks for a group with the number of entities, instead of them. */
  count?: boolean
  /** Likewise, with the sum of this field. */
  sum?: string
  /** Likewise, with a group for each value of this field or expression. */
  group?: string
  /** Values that the expressions can name, as in "City == city". Use them for a user's text. */
  args?: Record<string, unknown>
}

/** The result of a query, from one snapshot. next is absent on the last page. */
export interface %[2]s<R, S> {
  entities: %[3]s<R, S>[]
  groups: { value?: any, count: number, sum?: any }[]
  next?: string
}

/** An entity that a query has found. If its state is unreadable, error says why. */
export type %[3]s<R, S> = { ref: R, state: S, error?: undefined } | { ref: R, state?: undefined, error: string }
`

// queries writes methods of Client, and returns the declarations of their types.
func (w *tsWriter) queries() (types string) {
	if len(w.entities) == 0 {
		return ""
	}
	name := func(id string) string { // the types of the program get their names later
		for w.program.types["#/components/schemas/"+id+".value"] != nil {
			id += "_"
		}
		return unique(w.taken, id)
	}
	query, page, entry := name("Query"), name("Page"), name("Match")
	for _, e := range w.entities {
		one, all, ref := unique(w.methods, "query"+exported(e.name)), unique(w.methods, "list"+exported(e.name)), w.names["ref "+e.name]
		fmt.Fprintf(&w.code, `
  %[1]s(query, options) { return this[transport].query(%[3]s, %[4]s, %[5]t, query, options) }
  %[2]s(query, options) { return listPages(query, q => this.%[1]s(q, options)) }
`, one, all, ref, quoted(e.name), e.key.Type != "string")
		fmt.Fprintf(&w.types, `  /** Returns a page of the entities of type %[3]s, or their groups. */
  %[1]s(query?: %[4]s, options?: { signal?: AbortSignal }): Promise<%[5]s<%[7]s, %[8]s>>
  /** Yields the entities on all pages. Each page is from a snapshot of its own. */
  %[2]s(query?: %[4]s, options?: { signal?: AbortSignal }): AsyncGenerator<%[6]s<%[7]s, %[8]s>, void>
`, one, all, e.name, query, page, entry, ref, w.names[e.state.Ref])
	}
	return fmt.Sprintf(tsQueries, query, page, entry)
}
