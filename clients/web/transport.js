/** An error that the program has answered with. The request has changed nothing, unless it has called a process, or the code is Unavailable: then it may have run. */
export class ProgramError extends Error {
  constructor(problem) {
    super(`${problem.code}: ${problem.detail}`)
    this.name = 'ProgramError'
    const { code, entity, method, at, id, hint, errors = [], fields = {} } = problem
    Object.assign(this, { code, entity, method, at, id, hint, errors, fields: conform(fields, 'fields of errors') })
  }
}

// Times after which requests are repeated, in milliseconds. The pause doubles with each attempt.
const firstPause = 10
const maxPause = 2000
const patience = 15000 // how long a request is repeated

// Codes with which a program refuses a request before it looks whether the request has run earlier.
const unaware = ['Overloaded', 'Expired', 'Unauthenticated', 'PermissionDenied']

/** Returns whether an error may say that the program lacks the method, or takes other arguments. Another version may have run the request. */
const isMismatch = ({ code, entity, at, message }) =>
  !at && (code === 'InvalidArgument' || (code === 'NotFound' && (!entity || message.startsWith('NotFound: no function '))))

// The error for a response that is not from the program has this property: { status, temporary, after }.
const proxy = Symbol('proxy')

/** Returns the error for such a response. Its code is Unavailable, because no status of a proxy proves that the request has not run. */
function proxyError({ status, headers }, text) {
  const header = headers.get('Retry-After')
  const after = Math.max(0, /^\d+$/.test(header) ? 1000 * header : Date.parse(header) - Date.now() || 0)
  const error = new ProgramError({ code: 'Unavailable', detail: `status ${status}: ${text.slice(0, 200)}` })
  return Object.defineProperty(error, proxy, { value: { status, after, temporary: status >= 500 || [408, 425, 429].includes(status) } })
}

/** Returns the pause that a proxy has asked for with an error. */
const retryAfter = error => error?.[proxy]?.after ?? 0

/** Returns whether an error says that a process has stopped. Whatever the code, it has had effects, and only an operator can make it go on. */
const hasStopped = error => error instanceof ProgramError && error.code !== 'Application' && error.message.includes(' has stopped: after `sfc ps retry ')

/** Returns whether a request that has ended with an error can have another outcome if it is sent again. */
const repeatable = error =>
  !(error instanceof ProgramError) || (error[proxy]?.temporary ?? (['Overloaded', 'Unavailable'].includes(error.code) && !hasStopped(error)))

/** Returns what a promise returns, unless the signal aborts before. */
function unlessAborted(signal, promise) {
  if (!signal) return promise
  return new Promise((resolve, reject) => {
    const stop = () => reject(signal.reason)
    if (signal.aborted) stop()
    signal.addEventListener('abort', stop)
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', stop))
  })
}

/** Waits before another attempt, or until the signal aborts. */
async function sleep(signal, least, pause) {
  let timer
  const over = new Promise(resolve => { timer = setTimeout(resolve, least + pause / 2 + Math.random() * pause / 2) })
  await unlessAborted(signal, over).catch(() => clearTimeout(timer))
}

/** Calls attempt until it succeeds, or for a while. */
async function repeat(signal, attempt, mayRepeat = repeatable) {
  let until
  for (let pause = firstPause; ; pause = Math.min(2 * pause, maxPause)) {
    signal?.throwIfAborted()
    try {
      return await unlessAborted(signal, attempt())
    } catch (error) {
      until ??= Date.now() + patience
      if (!mayRepeat(error) || signal?.aborted || Date.now() + retryAfter(error) + pause > until) throw error
      await sleep(signal, retryAfter(error), pause)
    }
  }
}

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'

/** Returns a new request id. The program can forget ids of this form after a day, since they contain the time. ahead is the error of the clock here. */
function newID(ahead = 0) {
  const second = Math.floor((Date.now() + ahead) / 1000).toString(32).toUpperCase().padStart(8, '0')
  return `call-${second}${Array.from(crypto.getRandomValues(new Uint8Array(22)), n => digits[n & 63]).join('')}`
}

/** Refuses an id that the answer might not repeat. */
function checkID(id) {
  if (typeof id === 'string' && /^[!-~]{1,255}$/.test(id)) return
  throw new ProgramError({ code: 'InvalidArgument', detail: `request id "${String(id)}": want a string of 1 to 255 visible ASCII characters` })
}

// Integers that a number cannot hold travel as texts with this mark while JSON is written or read.
const mark = `${newID()} `

/** Returns the key of an entity as text. String alone would round the digits of a large number. */
const keyText = key => String(Number.isInteger(key) ? BigInt(key) : key)

/** Refuses JSON in which a string has half a surrogate pair. The program would replace it, so that different keys became one. */
function wellFormed(json) {
  if (json.includes('\\ud') && json.replaceAll('\\\\', '').includes('\\ud')) throw new TypeError('a string holds half a surrogate pair: send whole characters')
  return json
}

/** Returns a request as JSON. Integers are written with all digits. NaN and infinities become the texts that the program expects. */
function encode(value, callee = value.method) {
  const refusal = (what, holder, key, advice = '') =>
    new TypeError(`${what} in ${Array.isArray(holder) ? `element ${key}` : `field "${key}"`} of the arguments of ${callee}${advice}`)
  const text = JSON.stringify(value, function (key, v) {
    const kind = typeof v === 'object' && Object.prototype.toString.call(v ?? this[key]).slice(8, -1)
    if (kind === 'Date' && v === null) throw refusal('invalid Date', this, key) // the program would take null for the year 1
    if (kind === 'Map') throw refusal('Map', this, key, ': send Object.fromEntries(map), or [...map] for a list of pairs')
    if (kind === 'Set') throw refusal('Set', this, key, ': send a list such as [...set], or an object')
    if (Object.is(v, -0)) return `${mark}-0`
    if (typeof v === 'bigint') return mark + v
    if (typeof v !== 'number' || Number.isSafeInteger(v)) return v
    if (Number.isInteger(v)) return mark + BigInt(v)
    return Number.isFinite(v) ? v : { NaN: 'NaN', Infinity: '+Inf', '-Infinity': '-Inf' }[v]
  })
  wellFormed(text)
  return text.includes(mark) ? text.replace(new RegExp(`"${mark}(-?\\d+)"`, 'g'), '$1') : text
}

/** Parses JSON. Integers that a number cannot hold become BigInts. */
function decode(text) {
  if (!/\d{16}/.test(text)) return JSON.parse(text)
  const exact = text.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, token =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${mark}${token}"` : token)
  return JSON.parse(exact, (_, v) => typeof v === 'string' && v.startsWith(mark) ? BigInt(v.slice(mark.length)) : v)
}

/** The shapes of the program's types and states, by their names. */
const shapes = new Map()

/**
 * Returns a decoded value with the types that are declared for it. JSON alone does not tell a large float from an integer, and has no form for NaN,
 * infinities and cycles. The shape is Number for a float, { each } for a list or map, a list of [name, shape] for a struct or pair, or a name in
 * shapes. outer has the objects and arrays around the value.
 */
function conform(value, shape, outer = []) {
  while (typeof shape === 'string') shape = shapes.get(shape)
  if (shape === undefined || value === null) return value
  if (shape === Number) return Number(typeof value === 'string' ? value.replace('Inf', 'Infinity') : value)
  if (typeof value.$cycle === 'number' && shape.each !== Number) return outer.at(-value.$cycle) ?? value
  outer.push(value)
  for (const [name, part] of shape.each ? Object.keys(value).map(key => [key, shape.each]) : shape) {
    if (Object.hasOwn(value, name)) value[name] = conform(value[name], part, outer)
  }
  outer.pop()
  return value
}

const silence = 15000 // the program sends something every five seconds

/** Returns what a promise returns, unless the program is silent. */
async function heard(promise) {
  let timer
  const silent = new Promise((_, reject) => { timer = setTimeout(() => reject(new Error('the program is silent')), silence) })
  try {
    return await Promise.race([promise, silent])
  } finally {
    clearTimeout(timer)
  }
}

/** Yields the text of a response, as it arrives. */
async function * partsOf(response) {
  if (!response.body) return yield await heard(response.text())
  const reader = response.body.getReader()
  const decoder = new TextDecoder()
  try {
    for (;;) {
      const { done, value } = await heard(reader.read())
      if (done) break
      yield decoder.decode(value, { stream: true })
    }
  } finally {
    reader.cancel().catch(() => {})
  }
}

/** Returns the text of a response. */
async function textOf(response) {
  let text = ''
  for await (const part of partsOf(response)) text += part
  return text
}

/** Yields the lines of a response. */
async function * linesOf(response) {
  let rest = ''
  for await (const part of partsOf(response)) {
    const lines = (rest + part).split('\n')
    rest = lines.pop()
    yield * lines.filter(line => line !== '')
  }
  if (rest !== '') yield rest
}

const connections = 6 // for the requests that are made at the same time; a browser opens no more
const maxFlushes = 32 // beyond it requests gather, or the retries of a large batch would each open a connection
const maxRounds = 2 // of waits for processes; they leave a browser connections for other requests
const shortestRound = 100 // in milliseconds

/** Sends requests to a program. Those that are made at the same time travel together. */
class Transport {
  #endpoint
  #settings
  #waiting = [] // requests to send together
  #flushes = 0 // that are under way
  #waiters = new globalThis.Set() // for processes, to send in the next round
  #nextRound // its timer
  #rounds = [] // that are under way, oldest first
  #maxBatch = 64 << 10 // in characters; proxies limit the length of a body, and nginx may not forward the rest of a long one
  #ahead = 0 // how far the clock of the program is ahead of the one here, in milliseconds

  constructor(endpoint, settings) {
    this.#endpoint = endpoint.replace(/\/$/, '')
    this.#settings = settings
  }

  async #fetch(path, init) {
    const headers = { 'Content-Type': 'application/x-ndjson' }
    if (this.#settings.token) headers.Authorization = `Bearer ${this.#settings.token}`
    const response = await heard((this.#settings.fetch ?? fetch)(this.#endpoint + path, { ...init, headers }))
    this.#ahead = Date.parse(response.headers.get('Date')) - Date.now() || 0
    if (response.ok) return response
    const text = await textOf(response)
    let problem
    try { problem = decode(text) } catch {}
    const diverted = response.redirected && path === '/v1/requests' // a GET may have replaced the batch
    throw problem?.code && problem.status === response.status && !diverted ? new ProgramError(problem) : proxyError(response, text)
  }

  /** Sends a request, and returns its result. */
  call(method, key, args, options) {
    return this.#result(this.#request(method, key, args, options), method, options)
  }

  /** Is like call for a function that runs as a process. It must not wait in its batch, whose connection other requests need. */
  run(method, key, args, options) {
    return this.#result(this.#request(method, key, args, options, true), method, options)
  }

  async #result(response, method, options) {
    const { id, location, result } = await response
    return location ? this.#wait(method, id, options) : result
  }

  /** Starts a process, and returns the id of the request. */
  async start(method, key, args, options) {
    return (await this.#request(method, key, args, options, true)).id
  }

  /** Returns the handle of a process. typed converts the promise of its result. */
  handle(method, id, typed) {
    checkID(id)
    const cancel = async ({ signal } = {}) => {
      const path = `${this.#path('requests', id)}/cancel?method=${encodeURIComponent(method)}`
      await repeat(signal, async () => textOf(await this.#fetch(path, { method: 'POST', signal })))
    }
    return { id, wait: options => typed(this.#wait(method, id, options)), cancel }
  }

  /** Returns the result of a process. That outlasts a failure of the server, so only the signal ends the attempts. */
  async #wait(method, id, { signal } = {}) {
    const line = JSON.stringify({ id, method, attach: true })
    for (let pause = firstPause; ; pause = Math.min(2 * pause, maxPause)) {
      signal?.throwIfAborted()
      const waiter = { id, line }
      let least = 0
      try {
        const answer = await unlessAborted(signal, new Promise((resolve, reject) => {
          this.#waiters.add(Object.assign(waiter, { resolve, reject }))
          this.#nextRound ??= setTimeout(() => this.#beginRound())
        }))
        if (!answer.location) return answer.result
        pause = firstPause
      } catch (error) {
        if (signal?.aborted || !repeatable(error)) throw error
        least = retryAfter(error)
      } finally {
        this.#waiters.delete(waiter)
        waiter.round?.waiters.delete(waiter)
        if (signal?.aborted && waiter.round?.waiters.size === 0) waiter.round.end()
      }
      await sleep(signal, least, pause)
    }
  }

  /**
   * Sends the new waiters together. If there are too many rounds, the new one replaces the youngest and takes its waiters. The older ones run to
   * their ends, so each waiter gets its answer however slow the network is.
   */
  async #beginRound() {
    this.#nextRound = undefined
    if (this.#waiters.size === 0) return
    const replaced = this.#rounds[maxRounds - 1]
    if (replaced?.until > performance.now()) {
      this.#nextRound = setTimeout(() => this.#beginRound(), firstPause)
      return
    }
    replaced?.end()
    const waiters = new globalThis.Set([...replaced?.waiters ?? [], ...this.#waiters])
    this.#waiters.clear()
    const batches = []
    const forget = () => { this.#rounds = this.#rounds.filter(r => r !== round) }
    const end = () => {
      forget()
      for (const b of batches) b.exchange.abort()
    }
    const round = { waiters, end, until: performance.now() + shortestRound + waiters.size / 4 }
    this.#rounds.push(round)
    for (const w of waiters) {
      w.round = round
      const fits = b => b.byID.has(w.id) ? b.byID.get(w.id)[0].line === w.line : b.length + w.line.length < this.#maxBatch
      if (!batches.some(fits)) batches.push({ byID: new Map(), length: 0, exchange: new globalThis.AbortController() })
      const b = batches.find(fits) ?? batches.at(-1)
      if (!b.byID.has(w.id)) {
        b.byID.set(w.id, [])
        b.length += w.line.length + 1
      }
      b.byID.get(w.id).push(w)
    }
    const request = same => ({
      ...same[0],
      resolve: answer => same.forEach((w, i) => w.resolve(i === 0 ? answer : structuredClone(answer))),
      reject: error => same.forEach(w => w.round === round && w.reject(error)),
    })
    await Promise.all(batches.map(b => this.#post(Array.from(b.byID.values(), request), b.exchange)))
    forget()
  }

  /** Sends a request, and returns its answer. If there is none, it sends the request again, with the same id. */
  #request(method, key, args, { id: chosen, signal } = {}, async) {
    if (chosen != null) checkID(chosen)
    const rest = encode({ method, key: key === undefined ? undefined : keyText(key), async, arguments: args }).slice(1)
    let id = chosen
    let sent, renew, final
    let unknown // the last error after which the request may have run
    const attempt = async () => {
      sent = id !== undefined && id !== chosen
      id ??= newID(this.#ahead)
      try {
        return await this.#send(id, `{"id":${JSON.stringify(id)},${rest}`)
      } catch (error) {
        if (hasStopped(error)) throw error
        // These answers are final for the id, and the request has not run. An id can only have expired at once if the clock here is wrong.
        renew = chosen === undefined && error.id === id && (error.code === 'Conflict' || (error.code === 'Expired' && !sent))
        if (renew) id = unknown = undefined
        else if (!(error instanceof ProgramError) || error.code === 'Unavailable') unknown = error
        if (unknown && error.id && isMismatch(error)) {
          final = true
          throw new ProgramError({ code: 'Unavailable', id, detail: `${unknown.message}; its repetition was refused with ${error.message}` })
        }
        // An error without an id refuses the whole batch, and says nothing about this request.
        throw (unaware.includes(error.code) || !error.id) && unknown ? unknown : error
      }
    }
    return repeat(signal, attempt, error => !final && !hasStopped(error) && (renew || repeatable(error)))
  }

  #send(id, line) {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ id, line, resolve, reject })
      if (this.#waiting.length === 1) queueMicrotask(() => this.#flush())
    })
  }

  async #flush() {
    if (this.#waiting.length === 0 || this.#flushes === maxFlushes) return
    this.#flushes++
    const ids = new globalThis.Set()
    const batches = []
    const later = [] // requests with an id that another one has: their answers could not be told apart
    let room = 0
    for (const r of this.#waiting.splice(0)) {
      if (ids.has(r.id)) {
        later.push(r)
        continue
      }
      if (r.line.length > room) {
        batches.push([])
        room = this.#maxBatch
      }
      ids.add(r.id)
      batches.at(-1).push(r)
      room -= r.line.length + 1
    }
    await Promise.all(Array.from({ length: connections }, async () => {
      while (batches.length > 0) {
        const failure = await this.#post(batches.shift())
        // The other batches would each wait for the same failure.
        if (failure && repeatable(failure)) for (const r of batches.splice(0).flat()) r.reject(failure)
      }
    }))
    this.#flushes--
    this.#waiting.push(...later)
    this.#flush()
  }

  /** Sends a batch, and settles its requests. If some have no answer, it returns the reason. */
  async #post(batch, exchange = new globalThis.AbortController()) {
    const requests = new Map(batch.map(r => [r.id, r]))
    const body = batch.map(r => r.line).join('\n')
    let failure = new Error('the program has closed the connection')
    try {
      for await (const text of linesOf(await this.#fetch('/v1/requests', { method: 'POST', body, signal: exchange.signal }))) {
        const answer = decode(text)
        const request = requests.get(answer.id)
        requests.delete(answer.id)
        if (answer.code && !answer.location) request?.reject(new ProgramError(answer))
        else request?.resolve(answer)
      }
    } catch (error) {
      failure = error
      exchange.abort()
    }
    if (failure?.[proxy]?.status === 413 && batch.length > 1) { // the requests are repeated in smaller batches
      this.#maxBatch = Math.min(this.#maxBatch, body.length / 2)
      failure[proxy].temporary = true
    }
    for (const r of requests.values()) r.reject(failure)
    return requests.size > 0 ? failure : undefined
  }

  #path(type, key) {
    if (/^\.\.?$/.test(key)) throw new TypeError(`key "${key}": browsers cannot send it in a path`)
    return `/v1/${type}/${encodeURIComponent(keyText(key))}`
  }

  /** Returns the committed state of an entity. */
  async state(type, key, { signal } = {}) {
    const path = this.#path(type, key)
    return repeat(signal, async () => conform(decode(await textOf(await this.#fetch(path, { signal }))).state, `state of ${type}`))
  }

  /** Returns a page of entities. Class is that of their references, and integer says whether their keys are integers. */
  async query(Class, type, integer, query, { signal } = {}) {
    const body = encode({ select: [{ ...query, type }] }, 'a query')
    const text = await repeat(signal, async () => textOf(await this.#fetch('/query', { method: 'POST', body, signal })))
    const { entities, groups = [], next } = decode(text).select[0]
    const match = ({ key, state, error }) => {
      const ref = new Class(this, type, integer ? decode(key) : key)
      return error === undefined ? { ref, state: conform(state, `state of ${type}`) } : { ref, error }
    }
    return { entities: entities.map(match), groups, next }
  }

  /** Yields the committed states of an entity, until the signal aborts or the caller stops. */
  async * watch(type, key, { signal } = {}) {
    const path = `${this.#path(type, key)}?watch`
    let last
    for (let pause = firstPause; !signal?.aborted; pause = Math.min(2 * pause, maxPause)) {
      let least = 0
      try {
        for await (const text of linesOf(await this.#fetch(path, { signal }))) {
          pause = firstPause
          if (text === last) continue
          last = text
          const answer = decode(text)
          if (answer.code) throw new ProgramError(answer)
          yield conform(answer.state, `state of ${type}`)
        }
      } catch (error) {
        if (signal?.aborted) return
        if (!repeatable(error)) throw error
        least = retryAfter(error)
      }
      await sleep(signal, least, pause)
    }
  }
}

/** Yields the entities on all pages of a query. read returns a page. */
async function * listPages(query, read) {
  for (let after = query?.after; ;) {
    const page = await read({ ...query, after })
    yield * page.entities
    if ((after = page.next) === undefined) return
  }
}

const transport = Symbol('transport')

/** A reference to an entity. */
class Reference {
  constructor(t, type, key) {
    Object.defineProperty(this, transport, { value: t })
    Object.defineProperty(this, 'type', { value: type })
    this.key = key
  }

  toJSON() { return this.key === 0 ? 0 : this.key } // -0 is no key
  state(options) { return this[transport].state(this.type, this.key, options) }
  watch(options) { return this[transport].watch(this.type, this.key, options) }
}

/** Returns references for keys: for one, or for those in a list. */
function refer(t, Class, type, keys) {
  if (Array.isArray(keys)) return keys.map(key => refer(t, Class, type, key))
  return keys === null ? null : new Class(t, type, keys)
}
