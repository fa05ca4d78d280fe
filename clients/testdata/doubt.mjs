// Appended to web/transport.js. The first response may be lost, and the next attempt fails.
import assert from 'node:assert/strict'

for (const [problem, afterLoss] of [
  [{ code: 'NotFound' }, 'Unavailable'],
  [{ code: 'InvalidArgument', entity: 'T/k' }, 'Unavailable'],
  [{ code: 'NotFound', entity: 'T/k' }, 'NotFound'],
  [{ code: 'NotFound', entity: 'T/k', detail: 'no function why' }, 'Unavailable'],
  [{ code: 'Application' }, 'Application'],
]) {
  for (const losses of [0, 1]) {
    let attempts = 0
    const fetch = async () => {
      if (++attempts <= losses) throw new Error('lost')
      return new Response(JSON.stringify({ id: 'a', detail: 'why', ...problem }))
    }
    await assert.rejects(new Transport('', { fetch }).call('F', undefined, [], { id: 'a' }), { code: losses ? afterLoss : problem.code, message: /why/ })
    assert.equal(attempts, losses + 1)
  }
}
