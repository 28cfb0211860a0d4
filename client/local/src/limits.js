/** What bounds this module. Times in milliseconds, sizes in bytes of UTF-8. */
const LIMITS = Object.freeze({
  batchEvents: 500, // events in one push
  batchBytes: 1024 * 1024, // of one push, unless one event alone is larger
  eventBytes: 4 * 1024 * 1024, // one event as JSON; the log's own limit is lower and is the log's to tell
  unsentEvents: 100_000, // events that the buffer takes before it says BUFFER_FULL
  appendTogether: 256, // appends that share one transaction of the store
  pageEvents: 1000, // events asked for in one page of a pull
  answerBytes: 32 * 1024 * 1024, // a JSON answer
  sseBytes: 16 * 1024 * 1024, // one message of a stream
  sources: 1024, // sources that one stream follows
  fewSources: 64, // up to this many, a proxy's bare 400 is not blamed on the length of a stream's request
  keptIntents: 1000, // decided intents; older ones are forgotten
  listReplay: 10_000, // missed events that a list replays before it loads a snapshot instead
  sentCharacters: 8 * 1024 * 1024, // of pushed events, kept until the stream has brought them without their payloads
  sentBytes: 16 * 1024 * 1024, // of committed own events that no view or kept prefix has synced
  pushAnswerMs: 5000, // for a push's answer, when the stream has brought its events already
  retryAfterMs: 5 * 60_000, // the longest that a gateway may tell us to wait
  refusedMs: 30_000, // between attempts of a client that is not known or was revoked
  tokenMarginMs: 30_000, // a token is renewed this long before it ends
  askLogMs: 3_000, // for a gateway to say which log it has, while a buffer is opened that may be another's
  askUserMs: 1_000, // for the application's token, where the user can be taken to be the same without it
  keysAtOnce: 2000, // of a state that is replaced: the page runs between two such slices
  foldEvents: 2000, // of a history that one transaction reads, and that are reduced before the page runs again
  restreamMs: 30, // sources opened within this time join the stream together
  recentChunks: 64, // of the stream, kept for sources that join it
  recentMs: 3000, // the same
  persistMs: 400, // merged states are cached at most this often
  beatMs: 1000, // between looks at whether this tab slept, and at whether the leading one still answers
  sleptMs: 3000, // without a look: this tab was frozen, or the machine slept
  hiddenMs: 75_000, // the same while the page is hidden: browsers then run its timers once a minute
  silentMs: 2500, // for the leading tab to answer, whose timers may run once a second; then another one leads
  silentHiddenMs: 6000, // the same for a hidden one: rather one that is looked at
  renewMs: 2000, // tabs that wake up together renew the connections once
  renewSlowMs: 30_000, // the same where a tab may only have been busy: what goes on must get done
});

const DEFAULT_TIMING = Object.freeze({
  backoffMinMs: 250,
  backoffMaxMs: 30_000,
  requestTimeoutMs: 30_000,
  watchdogMs: 45_000, // three missed heartbeats
  expiryCheckMs: 180_000, // leaves time for retries and throttled timers within the promised five minutes
});

/** What the log takes of one event, unless its operator configured otherwise (docs/limits.md). */
const LOG_LIMITS = Object.freeze({ payloadBytes: 1024 * 1024, metadataBytes: 16 * 1024, nameBytes: 512, tags: 32 });

const CHANNEL_VERSION = 1; // of the messages between tabs: tabs with another one do not hear each other

export { LIMITS, DEFAULT_TIMING, LOG_LIMITS, CHANNEL_VERSION };
