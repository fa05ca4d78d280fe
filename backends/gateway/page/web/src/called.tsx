// This file follows a request to a function with the directive //sfc:process.
import type { ComponentChild } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { get, parse, path, send } from './api.js'
import { Trouble } from './parts.jsx'
import { type ID, type Problem, type Process, processLink } from './process-api.ts'
import { ProcessTrouble } from './process-parts.tsx'

interface Outcome { result?: unknown, problem?: Problem }

// waitFor returns the response to a request, however long its process takes.
async function waitFor(id: string, signal: AbortSignal): Promise<Outcome> {
  for (;;) {
    const pause = new Promise(resolve => setTimeout(resolve, 250)) // a server that is stopping ends each wait at once
    try {
      return parse(await send(path('v1', 'requests', id, 'result'), undefined, {}, signal))
    } catch (thrown) {
      const problem = thrown as Problem
      if (!problem.location) return { problem }
    }
    await pause
  }
}

// processOf returns the id of the process that a request has called, if the server still has it.
async function processOf(request: string): Promise<ID | undefined> {
  for (const state of ['', '&state=ended']) { // in this order, because it may end meanwhile
    const list: Process[] = (await get(`/v1/processes?${new URLSearchParams({ request })}${state}`)).processes
    if (list.length > 0) return list[0].id
  }
}

interface Props {
  id: string
  cancelable: boolean
  waiting: boolean
  setWaiting: (waiting: boolean) => void
  show: (result: unknown) => ComponentChild
}

// Called shows the request with the given id, and waits for its response while waiting is set.
export function Called({ id, cancelable, waiting, setWaiting, show }: Props) {
  const [outcome, setOutcome] = useState<Outcome>()
  const [process, setProcess] = useState<{ id?: ID, problem?: Problem }>({})
  const [canceling, setCanceling] = useState<{ asked?: boolean, sent?: boolean, problem?: Problem }>({})
  useEffect(() => {
    if (!process.id) processOf(id).then(id => setProcess({ id }), problem => setProcess({ problem }))
    if (!waiting) return
    const wait = new AbortController() // a browser has few connections to one server
    setOutcome(undefined)
    waitFor(id, wait.signal).then(outcome => {
      if (wait.signal.aborted) return
      setOutcome(outcome)
      setWaiting(false)
    })
    return () => wait.abort()
  }, [waiting])
  const cancel = () => send(path('v1', 'requests', id, 'cancel'), '').then(() => {
    setCanceling({ sent: true })
    setWaiting(true)
  }, problem => setCanceling({ problem }))

  const code = outcome?.problem?.code, succeeded = outcome && !outcome.problem
  const isFinal = succeeded || ['Application', 'Aborted', 'Expired'].includes(code ?? '')
  return <div class={succeeded ? 'outcome called good' : 'outcome called'} aria-live="polite">
    {!outcome && <b>{waiting ? 'Waiting for the result…' : 'Started'}</b>}
    {succeeded && <div><b>Done</b>{outcome.result !== null && <>: {show(outcome.result)}</>}</div>}
    <Trouble problem={outcome?.problem} />
    {code && process.id && <div class="dim">The steps that the process has completed are not undone.</div>}
    <div class="dim">request <code class="request">{id}</code>{process.id && <>, <a href={processLink(process.id)}>process {String(process.id)}</a></>}</div>
    <ProcessTrouble problem={process.problem} />
    {!isFinal && <div class="actions">
      <button type="button" onClick={() => setWaiting(!waiting)}>{waiting ? 'Stop waiting' : 'Wait for the result'}</button>
      {cancelable && <button type="button" disabled={canceling.sent} onClick={() => setCanceling({ asked: !canceling.asked })}>
        {canceling.sent ? 'Canceled' : canceling.asked ? 'Keep the process' : 'Cancel the process'}</button>}
      {canceling.asked && <button type="button" class="bad" onClick={cancel}>Really cancel</button>}
    </div>}
    <Trouble problem={canceling.problem} />
  </div>
}

// Attach asks for the id of an earlier request.
export function Attach({ attach }: { attach: (id: string) => void }) {
  const [id, setID] = useState('')
  return <form class="call filter attach" onSubmit={e => { e.preventDefault(); attach(id.trim()) }}>
    <input value={id} onInput={e => setID(e.currentTarget.value)} required aria-label="request id" placeholder="id of an earlier request of yours"
      spellcheck={false} autocomplete="off" autocapitalize="off" />
    <button>Attach</button>
  </form>
}
