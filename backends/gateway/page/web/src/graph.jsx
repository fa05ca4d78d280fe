// This file draws the dataflow graph of the program, and the state machine of a function.
import { useMemo, useState } from 'preact/hooks'
import { get } from './api.js'
import { layout } from './layout.js'
import { Trouble, link, useLive } from './parts.jsx'

const lineHeight = 18, charWidth = 7.3, longest = 64

const cut = text => text.length > longest ? text.slice(0, longest - 1) + '…' : text

// arrange returns the nodes and edges with their places, and the size of the drawing.
function arrange(graph) {
  const nodes = graph.nodes.map(node => {
    const numbered = node.lines.some(l => l.at)
    const notes = graph.edges.filter(e => e.from === node.id && e.to === node.id).map(e => `↺ ${e.text ?? ''}`)
    if (node.live?.length) notes.unshift(`keeps ${node.live.join(', ')}`)
    const lines = [...node.lines, ...notes.map(text => ({ text, note: true }))]
    return { ...node, lines, numbered, width: Math.max(...lines.map(l => cut(l.text).length)) * charWidth + (numbered ? 64 : 28), height: lines.length * lineHeight + 16 }
  })
  const edges = graph.edges.filter(e => e.from !== e.to).map(e => ({ ...e, width: cut(e.text ?? '').length * charWidth, height: e.text ? 18 : 0 }))
  return { ...layout(nodes, edges), nodes, edges }
}

// curve returns a path through points that runs down at each of them.
const curve = points => points.map((p, i) => {
  if (i === 0) return `M${p.x},${p.y}`
  const before = points[i - 1], middle = (before.y + p.y) / 2
  return `C${before.x},${middle} ${p.x},${middle} ${p.x},${p.y}`
}).join(' ')

function Drawing({ graph, title, address }) {
  const { width, height, nodes, edges } = useMemo(() => arrange(graph), [graph])
  return <div class="drawing" tabIndex="0"><svg width={width} height={height} viewBox={`0 0 ${width} ${height}`} role="img" aria-label={title}>
    <defs><marker id="arrow" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" orient="auto-start-reverse"><path d="M0,0 L8,4 L0,8 z" /></marker></defs>
    {edges.map(e => <path class="edge" d={curve(e.points)} marker-end="url(#arrow)" />)}
    {nodes.map(n => {
      const box = <g class={n.round ? 'node round' : 'node'} transform={`translate(${n.x - n.width / 2},${n.y - n.height / 2})`}>
        <rect width={n.width} height={n.height} rx={n.round ? 14 : 3} />
        {n.lines.map((l, i) => <text class={l.note ? 'note' : i === 0 ? 'title' : ''} x={n.numbered ? 44 : n.width / 2} y={21 + i * lineHeight} text-anchor={n.numbered ? 'start' : 'middle'}>{cut(l.text)}<title>{l.text}</title></text>)}
        {n.lines.map((l, i) => l.at && <text class="at" x="34" y={21 + i * lineHeight} text-anchor="end">{l.at}</text>)}
      </g>
      return address?.(n) ? <a href={address(n)}>{box}</a> : box
    })}
    {edges.map(e => e.text && <text class="label" x={e.x} y={e.y + 4} text-anchor="middle">{cut(e.text)}<title>{e.text}</title></text>)}
  </svg></div>
}

// Graphs is the view of the program's graph, or of the state machine of a function.
export function Graphs({ program, name }) {
  const { value, problem } = useLive(() => get('/graph' + (name ? `?method=${encodeURIComponent(name)}` : '')), 0, [name])
  const [chosen, choose] = useState(null)
  const boxes = name ? 0 : value?.nodes.filter(n => !n.round).length, withBoxes = chosen ?? boxes <= 15 // many would hide the entity types
  const shown = useMemo(() => {
    if (!value || name || withBoxes) return value
    const nodes = value.nodes.filter(n => n.round)
    return { nodes, edges: value.edges.filter(e => nodes.some(n => n.id === e.from)) }
  }, [value, name, withBoxes])
  const address = node => name ? null : program.types.has(node.id) ? link('type', node.id) : program.functions.has(node.id) ? link('graph', node.id) : null
  return <>
    <header><h1>{name ? <span>{name}</span> : 'Dataflow'}</h1>
      {boxes > 0 && <label class="switch"><input type="checkbox" checked={withBoxes} onChange={e => choose(e.currentTarget.checked)} /> functions</label>}
      <label>show <select value={name ?? ''} onChange={e => { location.hash = link('graph', ...(e.currentTarget.value ? [e.currentTarget.value] : [])) }}>
        <option value="">the dataflow</option>
        <optgroup label="the state machine of">{[...program.functions.keys()].map(f => <option value={f}>{f}</option>)}</optgroup>
      </select></label></header>
    <p class="dim">{name
      ? <>The blocks between which the function is split. It waits at each call to another entity, and continues in a round block, where the frame keeps the variables that are needed. Numbers are lines of <code>{value?.file ?? 'the source'}</code>.</>
      : 'Entity types are operators, and calls between them are edges. Boxes are workflows, and functions that clients call.'}</p>
    <Trouble problem={problem} />
    {shown && <Drawing graph={shown} title={name ? `state machine of ${name}` : 'dataflow graph'} address={address} />}
  </>
}
