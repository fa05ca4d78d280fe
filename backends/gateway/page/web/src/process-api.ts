// This file describes what the HTTP API says about processes. The Go package internal/http/api documents the fields.
import { get } from './api.js'
import { link, useLive } from './parts.jsx'

export type ID = number | bigint

export interface Problem { code: string, detail: string, location?: string }

export interface Process {
  id: ID
  method: string
  state?: string
  due: string
  entity?: string
  entities?: string[]
  arguments?: unknown
  caller?: string
  waits?: string
  attempts?: number
  code?: string
  detail?: string
  at?: string
  oldVersion?: number
  where?: string
  source?: string
  until?: string
  started?: string
  ended?: string
  dropped?: boolean
  request?: string
  parent?: ID
  cancelable?: boolean
}

export interface Dump extends Process {
  goroutines: Goroutine[]
  unreadable?: string
  variables: boolean
  bytes: number
  history: Step[]
  omitted?: number
  result?: unknown
  error?: string
}

export interface Variable { name: string, value: string }

export interface Goroutine {
  main?: boolean
  waits?: Wait
  frames: { function: string, at: string, variables?: Variable[] }[]
}

export interface Wait {
  kind: string
  source?: string
  cases?: { source: string, until?: string }[]
  until?: string
  outside?: boolean
  arguments?: Variable[]
  attempts?: number
  last?: string
}

export interface Step {
  time: string
  kind: string
  at?: string
  function?: string
  entity?: string
  since?: string
  attempts?: number
  last?: string
  error?: string
}

export type Filter = Record<string, string>

// useResource is useLive for the resource at a path.
export function useResource<T>(path: string, seconds: number): { value?: T, problem?: Problem, reload: () => void } {
  return useLive(() => get(path), seconds, [path])
}

export const useProcesses = (filter: Filter, seconds: number) =>
  useResource<{ processes: Process[], next?: ID, held?: boolean }>(`/v1/processes?${new URLSearchParams(filter)}`, seconds)

export const processLink = (id: ID) => link('processes', id)

// listLink returns the address of the list with a filter, whose empty values it leaves out.
export const listLink = (filter: Filter) => `#/processes?${new URLSearchParams(Object.entries(filter).filter(([, value]) => value))}`

export const entitiesOf = (p: Process) => [...new Set([...p.entity ? [p.entity] : [], ...p.entities ?? []])]
