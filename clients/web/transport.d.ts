/** Settings of a client. */
export interface Settings {
  /** Bearer token that is sent with each request. */
  token?: string
  /** Replaces the global function fetch. */
  fetch?: typeof fetch
}

/** Options of a request. */
export interface Options {
  /**
   * Id of the request: 1 to 255 visible ASCII characters. A request that is sent again with the same id, even by another page, gets the
   * answer of the first one and takes no effect.
   */
  id?: string
  /** Ends the wait for the answer. The request may have run. */
  signal?: AbortSignal
}

/** An error that the program has answered with. The request has changed nothing, unless it has called a process, or the code is Unavailable: then it may have run. */
export class ProgramError extends Error {
  /** Application if the method has returned an error; Panic, NotFound, InvalidArgument, … */
  readonly code: string
  /** Error variables of the program that the error is or wraps. */
  readonly errors: ErrorName[]
  /** Values of the error types of the program that the error is or wraps. */
  readonly fields: ErrorFields
  /** What to do about an exceeded limit. */
  readonly hint?: string
  /** Type/key of the entity concerned. */
  readonly entity?: string
  /** Such as User.BuyItem. */
  readonly method?: string
  /** file:line in the program. */
  readonly at?: string
  /** Id of the request. */
  readonly id?: string
}
