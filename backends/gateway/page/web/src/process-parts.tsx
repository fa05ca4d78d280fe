// This file has the parts that the views of processes share.
import { Trouble } from './parts.jsx'
import type { Problem, Process } from './process-api.ts'

export const count = (n: number, noun: string) => `${n} ${noun}${n === 1 ? '' : 's'}`

const calendar = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' })

// dateTime formats a time. It is never relative to the present, because the program may have a virtual clock.
export const dateTime = (at: string) => calendar.format(new Date(at))

export function State({ p }: { p: Process }) {
  const state = p.dropped ? 'dropped' : p.state ?? (p.code ? 'failed' : 'waiting')
  return <span class={`badge ${p.ended ? 'ended' : p.code || p.attempts ? 'bad' : ''}`}>{state}</span>
}

// ProcessTrouble is like Trouble, but explains a missing scope.
export function ProcessTrouble({ problem }: { problem?: Problem }) {
  if (problem?.code !== 'PermissionDenied') return <Trouble problem={problem} />
  return <p class="notice">Processes are hidden: your token lacks the scope <code>processes</code>.</p>
}
