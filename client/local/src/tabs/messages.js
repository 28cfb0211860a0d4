// @ts-check
/** @import { Entry } from '../events/entries.js' */
/** @import { IntentChange } from '../events/intent-record.js' */
/** @import { Expired, LogEvent } from '../events/own-types.js' */

/**
 * @typedef {{code: string, detail: string, status?: number}} PlainError
 *
 * @typedef {object} LeaderState what the leading tab reports to the others
 * @property {boolean} offline
 * @property {boolean} started the log has answered it
 * @property {boolean} idle its stream and kept prefixes are current
 * @property {PlainError | undefined} [error]
 * @property {string | undefined} [grantsTag] as its stream reports it
 * @property {string[]} [keep] its kept prefixes; like the fields below, absent until a leader has reported
 * @property {string[]} [histories] the kept prefixes whose events it stores
 * @property {string[] | undefined} [serving] the kept scopes that it can sync; absent while unknown
 * @property {string[]} [unstored] the kept scopes that it cannot store, so that each tab must sync them itself
 * @property {string[]} [farBehind] the kept scopes that it needs many pages for
 * @property {string[]} [leftOut] the scopes that its stream has no capacity for
 *
 * @typedef {{logIdentity: string | null, sources: string[], from: number, to: number, events: LogEvent[], caughtUp: boolean}} Chunk
 * @typedef {{bufferId: string, through: number, head: number, positions: [number, number][]}} Push
 */

/**
 * The messages between tabs, by their field `t`. Tabs of the previous release share the channel, so keep what they read.
 * Scopes are named by their ids.
 *
 * @typedef {object} Messages
 *
 * @property {{runs?: boolean}} hi asks the leader for its state; with `runs`, to show that its timers run
 * @property {{sync: LeaderState}} sync
 * @property {{}} who a new leader asks for `open`
 * @property {{tab: string, scopes: [string, number][], viewed: string[]}} open what a tab
 *   needs streamed, from which positions, and which scopes feed its views
 * @property {{tab: string}} bye
 * @property {{atMostEveryMs: number}} awake the device has slept
 * @property {{on: boolean}} simulate `simulateOffline`
 * @property {{}} retry
 * @property {{error: PlainError}} report shown until `retry`
 *
 * @property {{logIdentity: string | null}} identity the log has answered for the first time
 * @property {{logIdentity: string | null}} reset the log has been replaced
 * @property {{}} rebase the log ends before this device's position
 * @property {{rebase: boolean}} doubt asks the leader to check for those two
 *
 * @property {{entries: Entry[]}} appended
 * @property {Push} landed
 * @property {{entry: Entry, seqs?: number[]}} rejected one for each event; the first has the `seqs` of its unit
 * @property {{clientSeq: number, seqs?: number[]}} discarded likewise
 * @property {{bufferId: string, marks: Map<number, Partial<Entry>>}} marked
 * @property {{unlanded?: boolean}} reload the stored outbox has changed in another way
 * @property {{changes: IntentChange[]}} intents
 *
 * @property {Chunk} pulled from the stream
 * @property {{logIdentity: string | null, position: number, time: number}} confirmed at that time, the cluster had
 *   nothing after that position
 * @property {{sources: string[]}} refused the stream has failed for these scopes
 * @property {{}} reconnected
 * @property {{logIdentity: string | null, id: string, from?: number | undefined, to: number, events?: LogEvent[] | undefined, expired?: Expired[] | undefined}} stored
 *   a kept prefix has been written; without `events` or `expired`, it must be read again
 * @property {{}} evicted an append has made space in the store
 * @property {{scopes: string[], readable: string[]}} withdrawn
 *
 * @property {{expires: number | undefined}} denied with the end of the leader's login, for a tab with a later one
 * @property {{}} claimed the store has got its user
 * @property {{}} signed-out
 */

/**
 * @typedef {{[T in keyof Messages]: {t: T} & Messages[T]}[keyof Messages]} Message
 * @typedef {{[T in keyof Messages]: (message: Messages[T]) => unknown}} MessageHandlers
 */

export {};
