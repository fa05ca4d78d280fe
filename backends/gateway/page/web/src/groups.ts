// This file groups the goroutines of a process, so that the unusual ones stand out.
import type { Goroutine } from './process-api.ts'
import { dateTime } from './process-parts.tsx'

// A Fact is something in which goroutines with equal stacks can differ: a variable, a deadline, or the attempts of a call.
export interface Fact {
  place: string // where it is shown: "wait", "case N" or "frame N"
  name: string
  value: string
}

// A Member has the facts of a goroutine, by keys that are the same throughout its group.
export type Member = Map<string, Fact>

// A Group has goroutines with equal stacks and waits.
export interface Group {
  key: string // stays the same while members come and go
  example: Goroutine
  failing: boolean
  size: number // including the members that do not match the search
  members: Member[] // those that match, the unusual ones first
  shared: Fact[]
  differing: [string, Fact][] // with their keys
}

function factsOf({ waits, frames }: Goroutine): Member {
  const facts: Member = new Map()
  const add = (place: string, name: string, value?: string) => {
    let key = `${place} ${name}`
    while (facts.has(key)) key += "'" // a variable can shadow another
    if (value !== undefined) facts.set(key, { place, name, value })
  }
  frames.forEach((f, i) => f.variables?.forEach(v => add(`frame ${i}`, v.name, v.value)))
  waits?.arguments?.forEach(v => add('wait', v.name, v.value))
  waits?.cases?.forEach((c, i) => add(`case ${i}`, 'deadline', c.until && dateTime(c.until)))
  if (waits?.until && !waits.cases?.some(c => c.until === waits.until)) add('wait', 'deadline', dateTime(waits.until))
  add('wait', 'failed attempts', waits?.attempts?.toString())
  add('wait', 'last error', waits?.last)
  return facts
}

const stackOf = ({ main, waits, frames }: Goroutine) =>
  [main ? 'main' : '', waits?.kind, waits?.source, ...waits?.cases?.map(c => c.source) ?? [], ...frames.map(f => `${f.function} ${f.at}`)].join('\n')

const isFailing = (g: Goroutine) => Boolean(g.waits?.attempts || g.waits?.last)

function groupBy<T, K>(list: T[], keyOf: (x: T) => K) {
  const groups = new Map<K, T[]>()
  for (const x of list) {
    const key = keyOf(x), group = groups.get(key) ?? []
    group.push(x)
    groups.set(key, group)
  }
  return groups
}

// compare finds the facts in which members differ. A member is unusual if it lacks a value that most of them have.
function compare(members: Member[]): Pick<Group, 'members' | 'shared' | 'differing'> {
  const shared: Fact[] = [], differing: [string, Fact][] = [], oddness = new Map<Member, number>()
  for (const [key, fact] of new Map(members.flatMap(m => [...m]))) {
    const alike = [...groupBy(members, m => m.get(key)?.value).values()]
    if (alike.length === 1) shared.push(fact)
    else differing.push([key, fact])
    const most = alike.find(list => list.length > members.length / 2)
    if (!most) continue
    for (const m of alike.filter(list => list !== most).flat()) oddness.set(m, (oddness.get(m) ?? 0) + 1 / (members.length - most.length))
  }
  return { shared, differing, members: members.sort((a, b) => (oddness.get(b) ?? 0) - (oddness.get(a) ?? 0)) }
}

// groupsOf returns the groups with a member that contains the text search. Failing ones come first, and then the smallest. Among equals, the main
// goroutine is last, because it usually waits for the others.
export function groupsOf(goroutines: Goroutine[], search: string): Group[] {
  const matches = (text: string) => text.toLowerCase().includes(search.trim().toLowerCase())
  const groups = [...groupBy(goroutines, g => isFailing(g) + stackOf(g))].map(([key, list]) => {
    const example = list[0], all = compare(list.map(factsOf))
    const group = { key, example, failing: isFailing(example), size: list.length, ...all }
    if (matches(stackOf(example))) return group
    // A shared value, such as the list of all jobs, counts only if no member has the text in a value of its own.
    const has = (fact?: Fact) => fact !== undefined && matches(`${fact.name} ${fact.value}`)
    const found = all.members.filter(m => all.differing.some(([key]) => has(m.get(key))))
    return found.length === 0 && all.shared.some(has) ? group : { ...group, ...compare(found) }
  })
  return groups.filter(g => g.members.length > 0).sort((a, b) =>
    Number(b.failing) - Number(a.failing) || a.size - b.size || Number(a.example.main ?? 0) - Number(b.example.main ?? 0) || a.key.localeCompare(b.key))
}
