// This file shows the history of a process.
import { useState } from 'preact/hooks'
import { Entity, Time, duration } from './parts.jsx'
import type { Dump, Step } from './process-api.ts'
import { count } from './process-parts.tsx'

const lastSteps = 12

const words: Record<string, string> = {
  transaction: 'ran', outside: 'called', answered: 'response from', 'given up': 'gave up', wait: 'waited in', start: 'started',
}

const day = (s: Step) => new Date(s.time).toLocaleDateString(undefined, { dateStyle: 'medium' })

// A Run is a step with the number of times that it was taken at the same moment.
type Run = Step & { times?: number }

function runsOf(steps: Step[]) {
  const runs: (Step & { times: number })[] = []
  steps.forEach((s, i) => {
    if (JSON.stringify(s) === JSON.stringify(steps[i - 1])) runs[runs.length - 1].times++
    else runs.push({ ...s, times: 1 })
  })
  return runs
}

function Entry({ s, newDay }: { s: Run, newDay: boolean }) {
  const seconds = (Date.parse(s.time) - Date.parse(s.since ?? s.time)) / 1000
  return <li class={s.error ? 'failed' : ''}>
    <span class="dim"><Time at={s.time} />{newDay && <small>{day(s)}</small>}</span>
    <div>
      {words[s.kind] ?? s.kind} <code><b>{s.function}</b></code>{s.entity && <> on <Entity name={s.entity} /></>}
      {seconds > 0 && ` after ${duration(seconds)}`}{(s.attempts ?? 0) > 1 && `, ${s.attempts} attempts`} <code class="dim at">{s.at}</code>
      {(s.times ?? 1) > 1 && <> <span class="badge at">{s.times} times</span></>}
      {s.last && s.last !== s.error && <div class="dim">last failed attempt: {s.last}</div>}
      {s.error && <div class="bad">{s.error}</div>}
    </div>
  </li>
}

export function Timeline({ p }: { p: Dump }) {
  const [all, setAll] = useState(false)
  const steps: Run[] = [
    ...p.started && !p.omitted ? [{ time: p.started, kind: 'began' }] : [],
    ...runsOf(p.history),
    ...p.ended ? [{ time: p.ended, kind: p.dropped ? 'dropped' : 'ended', error: p.error }] : [],
  ]
  const hidden = all ? 0 : Math.max(0, steps.length - lastSteps), shown = steps.slice(hidden)
  return <section class="history">
    <h2>History</h2>
    <div class="card">
      {hidden > 0 && <button class="quiet" onClick={() => setAll(true)}>Show earlier steps</button>}
      {hidden === 0 && p.omitted && <p class="dim">The history no longer has {count(p.omitted, 'earlier step')}.</p>}
      <ol class="timeline">{shown.map((s, i) => <Entry key={(p.omitted ?? 0) + hidden + i} s={s} newDay={i === 0 || day(s) !== day(shown[i - 1])} />)}</ol>
      {p.history.length === 0 && <p class="dim">No steps are recorded.</p>}
    </div>
  </section>
}
