// This file shows the Kafka topics that the program consumes.
import { Trouble } from './parts.jsx'
import { useResource } from './process-api.ts'

interface Topic {
  name: string
  function: string
  state: string
  detail?: string
  group?: string
  deadLetterTopic?: string
  lag?: number | bigint
  deadLetters?: number | bigint
}

const count = (n?: number | bigint): string => n?.toLocaleString() ?? '–'

function Row({ topic }: { topic: Topic }) {
  const needsCare = topic.state === 'failing' || topic.state === 'stopped'
  return <tr class={needsCare ? 'failed' : ''}>
    <td><code><b>{topic.name}</b></code><div class="dim">to <code>{topic.function}</code></div></td>
    <td>{topic.state}{topic.detail && <div class={needsCare ? 'bad' : 'dim'}>{topic.detail}</div>}</td>
    <td class="number">{count(topic.lag)}{topic.group && <div class="dim">group <code>{topic.group}</code></div>}</td>
    <td class="number">{count(topic.deadLetters)}{topic.deadLetterTopic && <div class="dim">in <code>{topic.deadLetterTopic}</code></div>}</td>
  </tr>
}

export function Topics() {
  const { value, problem } = useResource<{ result: Topic[] }>('/topics', 2)
  const topics = value?.result
  return <>
    <header><h1>Topics</h1></header>
    <Trouble problem={problem} />
    {topics?.length === 0 && <p class="empty">The program consumes no topics.</p>}
    {topics && topics.length > 0 && <div class="scroll"><table>
      <thead><tr><th>topic</th><th>state</th><th class="number">lag</th><th class="number">dead letters</th></tr></thead>
      <tbody>{topics.map(topic => <Row key={topic.name} topic={topic} />)}</tbody>
    </table></div>}
  </>
}
