// This file shows the processes of the program, and repeats or drops those whose call has failed.
import { useState } from 'preact/hooks'
import { get, send } from './api.js'
import { Entity, Trouble, useLive } from './parts.jsx'

// state returns for what a process waits, or nothing if its call has failed.
function state(p) {
  if (p.attempts) return `${p.waits}, ${p.attempts} attempts`
  return `${p.waits ? p.waits + ', ' : ''}due ${new Date(p.due).toLocaleString()}`
}

function Process({ p, change }) {
  const [sure, setSure] = useState(false)
  return <tr class={p.code ? 'failed' : ''}>
    <td class="number">{String(p.id)}</td>
    <td><code>{p.method}</code>{p.oldVersion > 0 && <div class="dim">old code of version {String(p.oldVersion)}</div>}</td>
    <td>{p.code ? <Trouble problem={p} /> : <>{state(p)}{p.detail && <div class="dim">{p.detail}</div>}</>}</td>
    <td class="wide">{p.entity && <Entity name={p.entity} />}</td>
    <td><span class="refs">
      {p.code && <button onClick={() => change(`${p.id}/retry`)} title="Repeat the failed call">Retry</button>}
      {p.code && <button onClick={() => change(`${p.id}/restart`)} title="Begin again with the first arguments">Restart</button>}
      <button onClick={() => sure ? change(`${p.id}/drop`) : setSure(true)} title="Give the process up">{sure ? 'Really drop' : 'Drop'}</button>
    </span></td>
  </tr>
}

// Processes is the view of the calls that requests have started and that have not succeeded yet.
export function Processes() {
  const [failed, setFailed] = useState(false)
  const [refused, setRefused] = useState(null)
  const { value, problem, reload } = useLive(() => get(`/v1/processes?failed=${failed}`), 1, [failed])
  const change = path => send(`/v1/processes/${path}`, '').then(() => setRefused(null), setRefused).then(reload)
  return <>
    <header><h1>Processes</h1>
      <label class="switch"><input type="checkbox" checked={failed} onChange={e => setFailed(e.currentTarget.checked)} /> only failed</label></header>
    <Trouble problem={problem ?? refused} />
    {value?.held && <p class="notice"><b>No process goes on</b> until you let them. <button onClick={() => change('resume')}>Resume</button></p>}
    {value?.processes.length > 0 && <div class="scroll"><table class="processes">
      <thead><tr><th>id</th><th>method</th><th>state</th><th class="wide">on</th><th /></tr></thead>
      <tbody>{value.processes.map(p => <Process key={String(p.id)} p={p} change={change} />)}</tbody>
    </table></div>}
    {value?.next > 0 && <p class="dim">There are more processes: <code>sfc ps</code> lists all of them.</p>}
    {value?.processes.length === 0 && <p class="empty">{failed ? 'No process has failed.' : 'No process waits.'}</p>}
  </>
}
