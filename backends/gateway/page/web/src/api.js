// This file sends requests to the HTTP API, and reads and writes JSON without changing long integers.

// prefix precedes the paths of the API. One origin may have several programs, each with its own token.
const prefix = new URL('.', location.href).pathname.slice(0, -1)
const tokenKey = `sfc-token${prefix}`

// onToken is called when the API wants a token, or another one. The page sets it.
let onToken = () => {}
export const askForToken = f => { onToken = f }
export const hasToken = () => sessionStorage.getItem(tokenKey) !== null
export const setToken = token => token ? sessionStorage.setItem(tokenKey, token) : sessionStorage.removeItem(tokenKey)

// A Problem is an error response of the API, or an Unreachable program.
export class Problem extends Error {
  constructor(body) {
    super(body.detail)
    Object.assign(this, body)
  }
}

// send returns the text of a response. body is JSON text, or undefined for GET.
export async function send(path, body, more, signal) {
  const headers = { ...more }, token = sessionStorage.getItem(tokenKey)
  if (token !== null) headers.Authorization = `Bearer ${token}`
  if (body !== undefined) headers['Content-Type'] = 'application/json'
  let response, text
  try {
    response = await fetch(location.origin + prefix + path, { method: body === undefined ? 'GET' : 'POST', headers, body, signal })
    text = await response.text()
  } catch {
    throw new Problem({ code: 'Unreachable', detail: 'The program does not answer. Is it still running?' })
  }
  if (response.ok) return text
  let problem
  try {
    problem = parse(text)
  } catch {
    problem = { code: `HTTP ${response.status}`, detail: text.slice(0, 300) || response.statusText }
  }
  if (response.status === 401 && token === sessionStorage.getItem(tokenKey)) onToken(problem.detail)
  throw new Problem(problem)
}

export const get = async path => parse(await send(path))

// path returns the path of a resource with these segments.
export const path = (...segments) => segments.map(s => '/' + encodeURIComponent(s)).join('')

// parse is like JSON.parse, but integers that a number cannot hold become a BigInt.
export function parse(text) {
  return JSON.parse(text, (_, value, context) =>
    typeof value === 'number' && context && !Number.isSafeInteger(value) && /^-?\d+$/.test(context.source) ? BigInt(context.source) : value)
}

// write returns a value as JSON text, on several lines if indent is set.
export function write(value, indent) {
  return JSON.stringify(value, (_, v) => typeof v === 'bigint' ? (JSON.rawJSON ? JSON.rawJSON(String(v)) : String(v)) : v, indent)
}
