// This file has the parts that several views share: values, links, errors, and polling.
import { useEffect, useRef, useState } from 'preact/hooks'
import { write } from './api.js'

export const link = (...segments) => '#/' + segments.map(encodeURIComponent).join('/')

// entityLink returns the address of the view of an entity, which is given as Type/key.
export function entityLink(name) {
  const at = name.indexOf('/')
  return link('type', name.slice(0, at), name.slice(at + 1))
}

export const Entity = ({ name }) => <a class="entity" href={entityLink(name)}>{name}</a>

// useLive calls load at once and then again some seconds after each response, while the page is visible. If the program takes long to
// respond, useLive waits longer, so that an open page is never much of the program's work: at least slowdown times as long as the response took.
// It returns the latest value, the latest error if there is one, and a function that loads again at once.
export function useLive(load, seconds, deps, slowdown = 10) {
  const [state, setState] = useState({})
  const again = useRef(() => {})
  useEffect(() => {
    let timer, ended = false, turn = 0
    const run = async () => {
      const began = performance.now()
      clearTimeout(timer)
      const mine = ++turn
      let next
      try {
        next = { value: await load() }
      } catch (problem) {
        next = { problem }
      }
      if (ended || mine !== turn) return
      setState(old => next.problem ? { ...old, ...next } : next)
      if (seconds && next.problem?.status !== 501) timer = setTimeout(() => document.hidden || run(), Math.max(seconds * 1000, slowdown * (performance.now() - began)))
    }
    const shown = () => { if (seconds && !document.hidden) run() }
    again.current = run
    setState({})
    run()
    document.addEventListener('visibilitychange', shown)
    return () => {
      ended = true
      clearTimeout(timer)
      document.removeEventListener('visibilitychange', shown)
    }
  }, deps)
  return { ...state, reload: () => again.current() }
}

// useFocus returns a ref for a form, whose first input gets the focus. It does not on phones, where the keyboard would cover the form.
export function useFocus() {
  const form = useRef()
  useEffect(() => {
    if (innerWidth > 760) form.current.querySelector('input, textarea, button')?.focus({ preventScroll: true })
  }, [])
  return form
}

// Trouble shows an error of the API. What the target cannot do is no error, but a fact with a reason.
export function Trouble({ problem }) {
  if (!problem) return null
  if (problem.code === 'Unimplemented') return <p class="notice"><b>Not on this target.</b> {problem.detail}</p>
  return <div class="notice bad" role="alert">
    <b>{problem.code}</b> {problem.detail}
    {problem.at && <div class="dim">{problem.method && <>{problem.method}, </>}<code>{problem.at}</code></div>}
  </div>
}

// Value shows a value of the program. References are links.
export function Value({ value, schema, program, whole }) {
  if (value === null || value === undefined) return <span class="dim">null</span>
  if (schema?.['x-sfc-ref']) return <a class="entity" href={link('type', schema['x-sfc-ref'], String(value))}>{String(value)}</a>
  schema = program?.resolve(schema)
  if (Array.isArray(value) && value.length > 0 && schema?.items?.['x-sfc-ref']) {
    const shown = whole ? value : value.slice(0, 5)
    return <span class="refs">{shown.map(v => <Value value={v} schema={schema.items} />)}{shown.length < value.length && <span class="dim">+{value.length - shown.length}</span>}</span>
  }
  if (typeof value === 'string') return <span class="text">{value === '' ? <span class="dim">""</span> : value}</span>
  if (typeof value !== 'object') return <span class={typeof value === 'boolean' ? 'bool' : 'number'}>{String(value)}</span>
  return whole ? <pre>{write(value, 2)}</pre> : <code>{write(value)}</code>
}

export function duration(seconds) {
  if (!Number.isFinite(seconds)) return '–'
  const [unit, factor] = seconds >= 1 ? ['s', 1] : seconds >= 1e-3 ? ['ms', 1e3] : ['µs', 1e6]
  const n = seconds * factor
  return `${n >= 100 ? Math.round(n) : n.toPrecision(2)} ${unit}`
}

const clock = new Intl.DateTimeFormat(undefined, { hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' })

// Time shows the time of day, with milliseconds if there is room.
export function Time({ at }) {
  const date = new Date(at)
  return <time dateTime={at} title={date.toLocaleString()}>{clock.format(date)}<span class="wide">.{String(date.getMilliseconds()).padStart(3, '0')}</span></time>
}
