// This file has the buttons with which an operator changes a process.
import { useState } from 'preact/hooks'
import { parse, send } from './api.js'
import { Trouble } from './parts.jsx'
import type { Problem, Process } from './process-api.ts'

interface Action { verb: string, label: string, effect: string, applies: (p: Process) => unknown }

const actions: Action[] = [
  { verb: 'retry', label: 'Retry', effect: 'The failed call is repeated now.', applies: p => p.code || p.state === 'retrying' },
  { verb: 'cancel', label: 'Cancel', effect: 'The context of the process ends. Its code decides what happens next.', applies: p => p.cancelable },
  { verb: 'move', label: 'Move', effect: 'The process continues in the new code.', applies: p => p.oldVersion },
  { verb: 'restart', label: 'Restart', effect: 'The process begins again with its first arguments. Its earlier steps are not undone.', applies: () => true },
  { verb: 'drop', label: 'Drop', effect: 'The process ends where it is, and cannot be continued. Its earlier steps are not undone.', applies: () => true },
]

// Actions shows the actions that apply to p, or those of them that only names. All but retry need a confirmation.
export function Actions({ p, only, done }: { p: Process, only?: string[], done: () => void }) {
  const [asked, setAsked] = useState<{ action: Action, differences?: string[] }>()
  const [outcome, setOutcome] = useState<{ accepted?: string, problem?: Problem }>({})
  const [busy, setBusy] = useState(false)
  const offered = actions.filter(a => !p.ended && a.applies(p) && (!only || only.includes(a.verb)))

  async function post(action: Action, dry = false) {
    setBusy(true)
    setAsked(undefined)
    try {
      const { result } = parse(await send(`/v1/processes/${p.id}/${action.verb}${dry ? '?dry=true' : ''}`, ''))
      if (dry) setAsked({ action, differences: result.differences })
      else setOutcome({ accepted: action.label })
    } catch (problem) {
      setOutcome({ problem: problem as Problem })
    }
    setBusy(false)
    done()
  }

  function choose(action: Action) {
    setOutcome({})
    if (action.verb === 'retry' || action.verb === 'move') post(action, action.verb === 'move')
    else setAsked({ action })
  }

  return <>
    <span class="refs verbs">
      {!only && !p.ended && outcome.accepted && <span class="dim" role="status">{outcome.accepted} was accepted.</span>}
      {offered.map(a => <button key={a.verb} disabled={busy} title={a.effect} onClick={() => choose(a)}>{a.label}</button>)}
    </span>
    {asked && offered.includes(asked.action) && <div class="notice confirm" role="alert">
      {asked.action.effect}
      {asked.differences && <> Only the old (-) or the new code (+) has these steps before the wait:<pre>{asked.differences.join('\n')}</pre></>}
      <div class="actions">
        <button class="bad" onClick={() => post(asked.action)}>Really {asked.action.verb}</button>
        <button class="quiet" onClick={() => setAsked(undefined)}>Keep it as it is</button>
      </div>
    </div>}
    <Trouble problem={outcome.problem} />
  </>
}
