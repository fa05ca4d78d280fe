// This file has the views of the program, of an entity type, and of one entity.
import { useState } from 'preact/hooks'
import { get, path } from './api.js'
import { CallForm, Signature } from './call.jsx'
import { Time, Trouble, Value, link, useLive } from './parts.jsx'
import { Related } from './process-table.tsx'
import { typeText } from './program.js'
import { Requests } from './requests.jsx'

const pageSize = 100

// Overview shows what the program consists of, with a link for everything that can be called.
export function Overview({ program }) {
  const free = [...program.functions.values()].filter(f => !f.type && !f.creates)
  const calls = list => <ul class="calls">{list.map(f => <li><a href={link('call', f.name)}><Signature f={f} /></a></li>)}</ul>
  return <>
    <header><h1>{program.name}</h1></header>
    <p class="dim">Create an entity, then call its methods. A click on a function opens its form.</p>
    <div class="cards">
      {[...program.types.values()].map(t => <section class="card">
        <h2><a href={link('type', t.name)}>{t.name}</a></h2>
        <dl class="fields">{Object.entries(t.fields).map(([name, schema]) => <><dt>{name}</dt><dd>{typeText(schema)}</dd></>)}</dl>
        {t.constructors.length > 0 && <><h3>Create</h3>{calls(t.constructors)}</>}
        {t.methods.length > 0 && <><h3>Methods</h3>{calls(t.methods)}</>}
        <a class="button" href={link('type', t.name)}>Show all {t.name} entities</a>
      </section>)}
      {free.length > 0 && <section class="card"><h2>Functions</h2><p class="dim">Each call is one transaction over all entities that it uses{free.some(f => f.process) && ', unless it starts a process'}.</p>{calls(free)}</section>}
    </div>
  </>
}

const compare = (a, b) => {
  if (a === b) return 0
  if (a === null || a === undefined) return -1
  if (b === null || b === undefined) return 1
  if (typeof a === 'object') return 0
  return a < b ? -1 : 1
}

// Type lists the entities of a type.
export function Type({ program, name }) {
  const type = program.types.get(name)
  const [draft, setDraft] = useState('') // the filter while it is typed
  const [where, setWhere] = useState('')
  const [pages, setPages] = useState([]) // the keys after which the pages begin, but for the first
  const [order, setOrder] = useState({})
  const after = pages.at(-1)
  const { value, problem, reload } = useLive(() => {
    const query = new URLSearchParams({ limit: pageSize, ...(where && { where }), ...(after && { after }) })
    return get(`${path('v1', name)}?${query}`)
  }, 3, [name, where, after])
  if (!type) return <p class="notice">The program has no entity type “{name}”.</p>
  const unable = problem?.code === 'Unimplemented'
  const rows = value?.entities ?? []
  const isKey = field => rows.length > 0 && rows.every(e => e.state && String(e.state[field]) === e.key) // and so in the first column
  const columns = Object.keys(rows.find(e => e.state)?.state ?? type.fields).filter(field => !isKey(field))
  const sorted = order.by ? rows.toSorted((a, b) => order.sign * compare(a.state?.[order.by], b.state?.[order.by])) : rows
  const filter = event => {
    event.preventDefault()
    const typed = event.currentTarget.querySelector('input').value.trim()
    setPages([])
    if (typed === where) reload()
    else setWhere(typed)
  }
  const sort = by => setOrder(order.by !== by ? { by, sign: 1 } : order.sign === 1 ? { by, sign: -1 } : {})
  const arrow = by => order.by === by ? order.sign === 1 ? 'ascending' : 'descending' : undefined
  const more = value?.next !== undefined || pages.length > 0
  return <>
    <header><h1>{name}</h1>
      {type.constructors.map((f, i) => <a class={i === 0 ? 'button primary' : 'button'} href={link('call', f.name)}>{type.constructors.length > 1 ? f.short : `Create ${name}`}</a>)}</header>
    {!unable && <form class="filter" onSubmit={filter} role="search">
      <input data-filter value={draft} onInput={e => setDraft(e.currentTarget.value)} aria-label="filter" spellcheck={false} autocomplete="off" autocapitalize="off"
        placeholder={`filter, such as ${example(type)}`} />
      <button>Filter</button>
      {where && <button type="button" class="quiet" onClick={() => { setDraft(''); setWhere(''); setPages([]) }}>Clear</button>}
    </form>}
    <Trouble problem={problem} />
    {unable && <ByKey type={type} />}
    {value && <div class="scroll"><table>
      <thead><tr><th>key</th>{columns.map(c => <th aria-sort={arrow(c)}><button onClick={() => sort(c)}>{c}</button></th>)}</tr></thead>
      <tbody>{sorted.map(e => <tr key={e.key}>
        <td><a class="entity" href={link('type', name, e.key)}>{e.key}</a></td>
        {e.error ? <td colSpan={columns.length} class="bad">{e.error}</td> : columns.map(c => <td><Value value={e.state[c]} schema={type.fields[c]} program={program} /></td>)}
      </tr>)}</tbody>
    </table></div>}
    {value && rows.length === 0 && <p class="empty">{where ? 'No entity matches.' : <>There is no {name} yet. {type.constructors[0] && <a href={link('call', type.constructors[0].name)}>Create one</a>}</>}</p>}
    {value && more && <nav class="pager" aria-label="pages">
      <button disabled={pages.length === 0} onClick={() => setPages(pages.slice(0, -1))}>Previous</button>
      <span class="dim">page {pages.length + 1}{order.by && ', sorted within the page'}</span>
      <button disabled={value.next === undefined} onClick={() => setPages([...pages, value.next])}>Next</button>
    </nav>}
  </>
}

// example returns a filter that fits the type.
function example(type) {
  for (const [name, schema] of Object.entries(type.fields)) {
    if (schema.type === 'integer' && !schema['x-sfc-ref']) return `${name} > 10`
  }
  const text = Object.entries(type.fields).find(([, schema]) => schema.type === 'string')
  return text ? `${text[0]}.startsWith("a")` : 'true'
}

// ByKey opens an entity by its key, and shows those that the last requests have named.
function ByKey({ type }) {
  const [key, setKey] = useState('')
  const { value } = useLive(() => get('/v1/requests'), 3, [])
  const prefix = type.name + '/'
  const seen = new Set(value?.requests.flatMap(r => [r.entity, ...(r.changed ?? [])]).filter(name => name?.startsWith(prefix)))
  const open = event => { event.preventDefault(); location.hash = link('type', type.name, key) }
  return <>
    <form class="filter" onSubmit={open}><input data-filter value={key} onInput={e => setKey(e.currentTarget.value)} required aria-label="key" placeholder={`key of a ${type.name}`} autocomplete="off" autocapitalize="off" /><button>Open</button></form>
    {seen.size > 0 && <p>In the last requests: <span class="refs">{[...seen].map(name => <a class="entity" href={link('type', type.name, name.slice(prefix.length))}>{name.slice(prefix.length)}</a>)}</span></p>}
  </>
}

// One shows one entity: its state, its methods, its processes and its last requests.
export function One({ program, name, entity }) {
  const type = program.types.get(name)
  const [open, setOpen] = useState(null)
  const { value, problem, reload } = useLive(() => get(path('v1', name, entity)), 3, [name, entity])
  if (!type) return <p class="notice">The program has no entity type “{name}”.</p>
  return <>
    <header><h1><a href={link('type', name)}>{name}</a>/<span>{entity}</span></h1></header>
    <Trouble problem={problem} />
    {value && !problem && <section class="card"><dl class="state">
      {Object.entries(value.state).map(([field, v]) => <><dt>{field}</dt><dd><Value value={v} schema={type.fields[field]} program={program} whole /></dd></>)}
    </dl></section>}
    {type.methods.length > 0 && <><h2>Methods</h2>
      <div class="methods">{type.methods.map(f => <section class="card" key={f.name}>
        <button class="toggle" aria-expanded={open === f.name} onClick={() => setOpen(open === f.name ? null : f.name)}><Signature f={f} /></button>
        {open === f.name && <CallForm f={f} program={program} entity={entity} done={reload} />}
      </section>)}</div></>}
    <Related title="Processes" filter={{ entity: `${name}/${entity}` }} />
    <h2>Last requests</h2>
    <Requests entity={`${name}/${entity}`} />
  </>
}
