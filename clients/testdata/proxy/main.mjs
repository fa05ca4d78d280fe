// This file makes deposits with the TypeScript client, all at once, and prints how many had each outcome.
import { argv, stderr, stdout } from 'node:process'
import { Client, ProgramError } from './bank.js'

const [endpoint, calls, size] = argv.slice(2)
const account = new Client(endpoint).account('ann')
const outcomes = await Promise.allSettled(Array.from({ length: Number(calls) }, () => account.deposit(1, 'x'.repeat(Number(size)))))
const errors = outcomes.filter(o => o.status === 'rejected').map(o => o.reason)
const refused = errors.filter(e => e instanceof ProgramError && e.code !== 'Unavailable').length
stderr.write(errors.join('\n'))
stdout.write(`${calls - errors.length} done, ${refused} refused, ${errors.length - refused} unknown\n`)
