// Appended to web/transport.js. Only whole characters reach the server.
import assert from 'node:assert/strict'

const fetch = async () => new Response(JSON.stringify({ id: 'a', result: 1, select: [{ entities: [] }] }))
const sender = new Transport('', { fetch })
for (const send of [
  text => sender.call('F', undefined, [text], { id: 'a' }),
  text => sender.call('F', undefined, [{ [text]: 1 }], { id: 'a' }),
  text => sender.call('T.F', text, [], { id: 'a' }),
  text => sender.query(Object, 'T', false, { key: text }),
]) {
  for (const text of ['a\ud800', '\\\udc00']) await assert.rejects(async () => send(text), /surrogate/)
  for (const text of ['\ud83d\ude00', '\\ud800', '\ufffd']) await send(text)
}
