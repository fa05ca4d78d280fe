// This file is the frame of the page: navigation, token, and the view for each address.
import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { askForToken, get, hasToken, send, setToken } from './api.js'
import { Call } from './call.jsx'
import { One, Overview, Type } from './entities.jsx'
import { Graphs } from './graph.jsx'
import { Health, metrics } from './health.jsx'
import { Trouble, link, useFocus, useLive } from './parts.jsx'
import { OneProcess } from './process.tsx'
import { Processes } from './processes.jsx'
import { program } from './program.js'
import { Latest } from './requests.jsx'
import { Topics } from './topics.tsx'

const query = /(?<=^#\/processes)\?(.*)/
const segments = () => location.hash.replace(query, '').slice(1).split('/').slice(1).map(s => { try { return decodeURIComponent(s) } catch { return s } }).filter((s, i) => i > 0 || s)

function View({ at, program }) {
  const [view, name, entity] = at
  switch (view) {
    case 'requests': return <Latest />
    case 'processes': return name ? <OneProcess key={name} id={name} /> : <Processes query={location.hash.match(query)?.[1] ?? ''} />
    case 'health': return <Health />
    case 'topics': return <Topics />
  }
  if (!program) return null
  switch (view) {
    case 'type': return entity === undefined ? <Type key={name} program={program} name={name} /> : <One key={name + '/' + entity} program={program} name={name} entity={entity} />
    case 'call': return <Call program={program} name={name} />
    case 'graph': return <Graphs program={program} name={name} />
  }
  return <Overview program={program} />
}

function Login({ why, done }) {
  const [token, set] = useState('')
  return <form class="login card" ref={useFocus()} onSubmit={e => { e.preventDefault(); setToken(token.trim()); done() }}>
    <h1>This program wants a token</h1>
    <p class="dim">{hasToken() ? 'The last one was not accepted. ' : ''}It is kept until you close this tab.</p>
    <label for="token">Token</label>
    <input id="token" type="password" value={token} onInput={e => set(e.currentTarget.value)} required autocomplete="current-password" title={why} />
    <button class="primary">Continue</button>
  </form>
}

// Outage shows why requests cannot travel through the engine. A slow check is no work for the program, so it does not delay the next one.
function Outage() {
  const { problem } = useLive(() => send('/readyz?engine'), 3, [], 0)
  return problem ? <div class="notice bad outage" role="alert"><b>Outage:</b> {problem.detail}</div> : null
}

// Role shows whether a replicated server leads. The leader's address needs the scope cluster.
function Role() {
  const { value, problem } = useLive(async () => {
    if (metrics(await send('/metrics')).get('sfc_replica_leader').samples[0].value) return 'This server is the leader.'
    const leader = await send('/cluster', '{"operation":"status"}').then(text => JSON.parse(text).result.match(/^leader +(\S+): /)?.[1], () => null)
    return leader ? `This server is a standby. The leader is ${leader}.` : 'This server is a standby.'
  }, 3, [])
  return value && !problem ? <p class="dim role">{value}</p> : null
}

function Page() {
  const [at, setAt] = useState(segments)
  const [refused, setRefused] = useState(null)
  const [turn, setTurn] = useState(0) // counts the tokens
  const { value, problem, reload } = useLive(async () => program(await get('/openapi.json')), 0, [turn])
  const { value: about, problem: noTarget } = useLive(async () => metrics(await send('/metrics')), 0, [turn])
  const target = about?.get('sfc_info')?.samples[0].labels.target, replicated = about?.has('sfc_replica_leader')
  useEffect(() => {
    askForToken(setRefused)
    const moved = () => { setAt(segments()); scrollTo(0, 0) }
    const pressed = event => {
      if (event.key !== '/' || event.ctrlKey || event.metaKey || event.altKey || /^(INPUT|TEXTAREA|SELECT)$/.test(event.target.tagName)) return
      const input = document.querySelector('[data-filter]')
      if (input) { event.preventDefault(); input.focus() }
    }
    addEventListener('hashchange', moved)
    setAt(segments()) // a link may have been followed before
    addEventListener('keydown', pressed)
    return () => { removeEventListener('hashchange', moved); removeEventListener('keydown', pressed) }
  }, [])
  useEffect(() => document.querySelector('.menu [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' }), [at, value])
  useEffect(() => { document.title = [at.slice(1).join('/') || at[0], value?.name ?? 'sfc'].filter(Boolean).join(' – ') }, [at, value])
  if (refused) return <Login why={refused} done={() => { setRefused(null); setTurn(turn + 1) }} />
  const hasEngine = replicated || target === 'statefun' || target === 'beam' || noTarget?.code === 'PermissionDenied' // the token may not reveal the target
  const item = (text, ...to) => {
    const here = to.length === 0 ? at.length === 0 || at[0] === 'call' : to.every((s, i) => at[i] === s)
    return <a href={link(...to)} aria-current={here ? 'page' : undefined}>{text}</a>
  }
  return <>
    <a class="skip" href="#main" onClick={e => { e.preventDefault(); document.querySelector('main').focus() }}>Skip the menu</a>
    <nav class="menu" aria-label="views">
      <a class="brand" href="#/"><b>{value?.name ?? 'sfc'}</b>{target && <span class="badge">{target}</span>}</a>
      {item('Program')}
      {value && <><span class="group">Entities</span>{[...value.types.keys()].map(name => item(name, 'type', name))}</>}
      <span class="group">Watch</span>
      {item('Requests', 'requests')}{item('Processes', 'processes')}{about?.has('sfc_topic_state') && item('Topics', 'topics')}{item('Graph', 'graph')}{item('Health', 'health')}
      {hasToken() && <button class="quiet" onClick={() => { setToken(''); setTurn(turn + 1) }}>Forget the token</button>}
    </nav>
    <main tabIndex="-1">
      {hasEngine && <Outage />}
      {replicated && <Role />}
      {problem && <><Trouble problem={problem} /><button onClick={reload}>Try again</button></>}
      {!value && !problem && <p class="loading dim">Loading…</p>}
      <View at={at} program={value} />
    </main>
  </>
}

render(<Page />, document.getElementById('page'))
