// This file shows the goroutines of a process.
import { useState } from 'preact/hooks'
import { type Fact, type Group, groupsOf } from './groups.ts'
import type { Dump } from './process-api.ts'
import { count } from './process-parts.tsx'

const firstMembers = 3

function Facts({ group, place }: { group: Group, place: string }) {
  const facts = group.shared.filter(f => f.place === place)
  if (facts.length === 0) return null
  return <dl class="state variables">{facts.map(f => <><dt>{f.name}</dt><dd class={f.name === 'last error' ? 'bad' : ''}>{f.value}</dd></>)}</dl>
}

// Members has a row for each goroutine, with the values that tell it from the others.
function Members({ group: { members, differing, example } }: { group: Group }) {
  const [all, setAll] = useState(false)
  if (differing.length === 0) return null
  const owner = (f: Fact) => {
    const [kind, i] = f.place.split(' ')
    return kind === 'frame' ? `in ${example.frames[Number(i)].function}` : kind === 'case' ? `of case ${Number(i) + 1}` : ''
  }
  return <>
    <h3>They differ in</h3>
    <div class="scroll"><table class="members">
      <thead><tr>{differing.map(([, f]) => <th><code>{f.name}</code> {owner(f)}</th>)}</tr></thead>
      <tbody>{members.slice(0, all ? undefined : firstMembers).map(m => <tr>{differing.map(([key]) => <td class="text">{m.get(key)?.value}</td>)}</tr>)}</tbody>
    </table></div>
    {members.length > firstMembers && <button class="quiet" onClick={() => setAll(!all)}>{all ? 'Show fewer' : `Show all ${members.length}`}</button>}
  </>
}

function Stack({ group, failed }: { group: Group, failed: boolean }) {
  const [open, setOpen] = useState(true)
  const { main, waits, frames } = group.example, found = group.members.length
  return <section class={group.failing ? 'card stack failing' : 'card stack'}>
    <button class="toggle" aria-expanded={open} onClick={() => setOpen(!open)}>
      <b>{main ? 'main goroutine' : `${found < group.size ? `${found} of ` : ''}${count(group.size, 'goroutine')}`}</b>
      {frames[0] && <> at <code>{frames[0].at}</code></>}
      {' '}<span class={group.failing || failed ? 'badge bad' : 'badge'}>{group.failing && 'retrying '}{waits?.kind ?? (failed ? 'stopped' : 'runnable')}</span>
    </button>
    <div hidden={!open}>
      {waits && <div class="wait">
        <code>{waits.source ?? waits.kind}</code>
        {waits.cases?.map((c, i) => <div><code>case {c.source}</code><Facts group={group} place={`case ${i}`} /></div>)}
        <Facts group={group} place="wait" />
      </div>}
      {frames.map((f, i) => <div class="frame">
        {i > 0 && <span class="dim">called by </span>}<code><b>{f.function}</b> {f.at}</code>
        <Facts group={group} place={`frame ${i}`} />
      </div>)}
      <Members group={group} />
    </div>
  </section>
}

export function Goroutines({ p }: { p: Dump }) {
  const [search, setSearch] = useState('')
  if (p.unreadable) return <p class="notice bad"><b>The goroutines cannot be read:</b> {p.unreadable}</p>
  if (p.goroutines.length === 0) return null
  const groups = groupsOf(p.goroutines, search)
  return <section class="goroutines">
    <h2>{count(p.goroutines.length, 'goroutine')}</h2>
    {p.code && <p class="dim">This is where the process was before the step that has failed. A retry continues from here. Only a restart repeats an outside call that has returned, even with an error.</p>}
    {(p.goroutines.length > 1 || search) && <div class="filter" role="search">
      <input data-filter value={search} onInput={e => setSearch(e.currentTarget.value)} aria-label="search the goroutines"
        placeholder="search lines, variables and errors" spellcheck={false} autocomplete="off" autocapitalize="off" />
    </div>}
    <div>{groups.map(g => <Stack key={g.key} group={g} failed={Boolean(p.code)} />)}</div>
    {groups.length === 0 && <p class="empty">No goroutine matches.</p>}
  </section>
}
