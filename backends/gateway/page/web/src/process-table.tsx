// This file shows processes as the rows of a table.
import { useEffect, useRef } from 'preact/hooks'
import { Entity } from './parts.jsx'
import { Actions } from './process-actions.tsx'
import { type Filter, type Process, entitiesOf, listLink, processLink, useProcesses } from './process-api.ts'
import { ProcessTrouble, State, count, dateTime } from './process-parts.tsx'

const firstEntities = 2, firstRelated = 10

function Status({ p }: { p: Process }) {
  if (p.ended) return <span class="dim">{dateTime(p.ended)}</span>
  if (p.code) return <><code>{p.at}</code><div class="bad"><b>{p.code}</b> {p.detail}</div></>
  const until = p.state ? p.until : p.due
  return <>
    <code><span class="dim">{p.where}</span> {p.source ?? p.waits}</code>
    {until && <div class="dim">until {dateTime(until)}</div>}
    {p.detail && <div class="bad">{p.attempts && `${p.waits}, ${count(p.attempts, 'failed attempt')}: `}{p.detail}</div>}
  </>
}

function Row({ p, changed }: { p: Process, changed: () => void }) {
  const entities = entitiesOf(p)
  return <tr class={p.code ? 'failed' : ''}>
    <td>
      <a href={processLink(p.id)}><code>{String(p.id)} <b>{p.method}</b></code></a>
      {entities.slice(0, firstEntities).map(name => <div><Entity name={name} /></div>)}
      {entities.length > firstEntities && <div class="dim">and {entities.length - firstEntities} more</div>}
      {p.started && <div class="dim"><small>started {dateTime(p.started)}</small></div>}
      {p.oldVersion && <div class="dim">old code of version {p.oldVersion}</div>}
    </td>
    <td><State p={p} /> <Status p={p} /></td>
    <td class="wide"><Actions p={p} only={p.code ? ['retry', 'restart', 'drop'] : ['retry', 'cancel', 'drop']} done={changed} /></td>
  </tr>
}

export function ProcessTable({ list, changed }: { list: Process[], changed: () => void }) {
  if (list.length === 0) return null
  return <div class="scroll"><table class="processes">
    <thead><tr><th>process</th><th>state</th><th class="wide" /></tr></thead>
    <tbody>{list.map(p => <Row key={String(p.id)} p={p} changed={changed} />)}</tbody>
  </table></div>
}

// Related is a section with the processes that match a filter, if there are any.
export function Related({ title, filter }: { title: string, filter: Filter }) {
  const live = useProcesses(filter, 2), ended = useProcesses({ ...filter, state: 'ended' }, 15) // the server may have many more of these to search
  const ids = live.value?.processes.map(p => p.id).join(), before = useRef(ids)
  useEffect(() => {
    if (before.current !== undefined) ended.reload()
    before.current = ids
  }, [ids])
  const past = ended.value?.processes ?? [], pastIDs = new Set(past.map(p => p.id))
  const present = live.value?.processes.filter(p => !pastIDs.has(p.id)) ?? []
  const problem = live.problem ?? ended.problem
  if (problem ? problem.code === 'Unimplemented' : present.length + past.length === 0) return null
  return <section class="related">
    <h2>{title}</h2>
    <ProcessTrouble problem={problem} />
    <ProcessTable list={[...present.slice(0, firstRelated), ...past.slice(-firstRelated)]} changed={live.reload} />
    {present.length > firstRelated && <p><a href={listLink(filter)}>Show all that have not ended</a></p>}
    {past.length > firstRelated && <p><a href={listLink({ ...filter, state: 'ended' })}>Show all that have ended</a></p>}
  </section>
}
