// This file lists the processes of the program. The filter is part of the address.
import { useLayoutEffect, useState } from 'preact/hooks'
import { send } from './api.js'
import { listLink, useProcesses } from './process-api.ts'
import { ProcessTrouble } from './process-parts.tsx'
import { ProcessTable } from './process-table.tsx'

function Filters({ query }) {
  const given = Object.fromEntries([...new URLSearchParams(query)].filter(([name]) => name !== 'after'))
  const [draft, setDraft] = useState(given)
  useLayoutEffect(() => setDraft(given), [query])
  const apply = filter => { setDraft(filter); location.hash = listLink(filter) }
  const input = (name, label, example) => <label>{label}
    <input name={name} data-filter value={draft[name] ?? ''} onInput={e => setDraft({ ...draft, [name]: e.currentTarget.value })} placeholder={example}
      spellcheck={false} autocomplete="off" autocapitalize="off" /></label>
  return <form class="filter labeled" role="search" onSubmit={e => { e.preventDefault(); apply(draft) }}>
    {input('entity', 'entity', 'Type/key')}{input('function', 'function', 'Type.method')}
    <label>state<select name="state" value={draft.state ?? ''} onChange={e => apply({ ...draft, state: e.currentTarget.value })}>
      <option value="">not ended</option>{['running', 'retrying', 'waiting', 'failed', 'ended'].map(s => <option value={s}>{s}</option>)}
    </select></label>
    {input('olderThan', 'older than', 'such as 48h')}{input('newerThan', 'newer than', 'such as 5m')}
    {['request', 'parent', 'oldCode'].map(name => given[name] && input(name, name))}
    <button>Filter</button>
    {query && <button type="button" class="quiet" onClick={() => apply({})}>Clear</button>}
  </form>
}

// Processes is the view of the processes that match a query of the HTTP API.
export function Processes({ query }) {
  const filter = Object.fromEntries(new URLSearchParams(query))
  const [refused, setRefused] = useState(null)
  const { value, problem, reload } = useProcesses(filter, 1)
  const resume = () => send('/v1/processes/resume', '').then(() => setRefused(null), setRefused).then(reload)
  return <>
    <header><h1>Processes</h1></header>
    <Filters query={query} />
    <ProcessTrouble problem={problem ?? refused} />
    {value?.held && <p class="notice"><b>No process goes on</b> until you let them. <button onClick={resume}>Resume</button></p>}
    {value && <ProcessTable list={value.processes} changed={reload} />}
    {value?.processes.length === 0 && <p class="empty">{query ? 'No process matches.' : 'No process waits.'}</p>}
    <nav class="pager" aria-label="pages">
      {filter.after && <a class="button" href={listLink({ ...filter, after: '' })}>First page</a>}
      {value?.next > 0 && <a class="button" href={listLink({ ...filter, after: String(value.next) })}>Next page</a>}
    </nav>
  </>
}
