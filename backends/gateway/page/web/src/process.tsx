// This file has the view of one process.
import { path, write } from './api.js'
import { Goroutines } from './goroutines.tsx'
import { Entity, Trouble, link } from './parts.jsx'
import { Actions } from './process-actions.tsx'
import { type Dump, entitiesOf, listLink, processLink, useResource } from './process-api.ts'
import { ProcessTrouble, State, dateTime } from './process-parts.tsx'
import { Related } from './process-table.tsx'
import { Timeline } from './timeline.tsx'

function Summary({ p }: { p: Dump }) {
  const entities = entitiesOf(p)
  const rows = {
    started: p.started && dateTime(p.started),
    caller: p.caller,
    request: p.request && <a href={listLink({ request: p.request, state: p.ended ? 'ended' : '' })}><code>{p.request}</code></a>,
    parent: p.parent && <a href={processLink(p.parent)}>process {String(p.parent)}</a>,
    entities: entities.length > 0 && <span class="refs">{entities.map(name => <Entity name={name} />)}</span>,
    arguments: Object.keys(p.arguments ?? {}).length > 0 && <code>{write(p.arguments)}</code>,
    code: p.oldVersion && `old code of version ${p.oldVersion}`,
    'continues by': p.until && dateTime(p.until),
    ended: p.ended && dateTime(p.ended),
  }
  return <section class="card summary"><dl class="state">
    {Object.entries(rows).map(([name, value]) => value ? <><dt>{name}</dt><dd>{value}</dd></> : null)}
  </dl></section>
}

function Outcome({ p }: { p: Dump }) {
  if (p.dropped) return <p class="notice">An operator has dropped this process.</p>
  if (p.code) return <Trouble problem={{ code: p.code, detail: p.detail, at: p.at }} />
  if (p.error) return <p class="notice bad result"><b>Error</b> {p.error}</p>
  if (p.result !== undefined) return <div class="outcome good result"><b>Result</b><pre>{write(p.result, 2)}</pre></div>
  return p.detail && p.goroutines.length === 0 && !p.unreadable ? <p class="notice bad">{p.detail}</p> : null
}

export function OneProcess({ id }: { id: string }) {
  const { value, problem, reload } = useResource<{ result: Dump }>(path('v1', 'processes', id), 1)
  const gone = problem?.code === 'NotFound', p = gone ? undefined : value?.result
  return <>
    <header class="process">
      <h1><a href={link('processes')}>Process</a> {id}{p && <>: {p.method} <State p={p} /></>}</h1>
      {p && <Actions p={p} done={reload} />}
    </header>
    {gone ? <p class="notice">There is no process {id}. If it has ended, its history is no longer kept.</p> : <ProcessTrouble problem={problem} />}
    {p && <>
      <Outcome p={p} />
      <Summary p={p} />
      {!p.variables && <p class="notice">Variables and the result are hidden. They need a token with the scope <code>states</code>, and are never shown for internal entities.</p>}
      <div class="columns"><Goroutines p={p} /><Timeline p={p} /></div>
      <Related title="Child processes" filter={{ parent: id }} />
    </>}
  </>
}
