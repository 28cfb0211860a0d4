import type { VarveError } from './errors.js';
import type { Tracing } from './tracing/tracing.js';

/** How a client reaches its cluster. */
export interface ClientOptions {
  /** Some nodes as `HOST:PORT`, in an array or with commas between. The client learns of the others. */
  targets: string | readonly string[];
  /** The log that the client's own methods are about. Default: `default`. */
  log?: string;
  /** The identity, a UUID, that this log must have. Default: the first that a node tells. */
  logIdentity?: string;
  /** Switches TLS on; `{}` trusts the authorities that Node.js trusts. */
  tls?: TlsOptions;
  /** An access token: printable ASCII without blanks. */
  token?: string;
  /** Further clusters. The client finds each log in any of its clusters, and follows it when it moves. Default: none. */
  otherClusters?: readonly ClusterOptions[];
  /** How long a call may take with all its attempts, 1 ms to a day. Default: 10,000. */
  timeoutMs?: number;
  /** How many appends to one log may be sent and unanswered, 1 to 65,536. Default: 1,024. */
  appendWindow?: number;
  /** How many more may wait, 0 to 1,048,576; further ones are `OVERLOADED`. Default: 16,384. */
  appendQueue?: number;
  /** Whether to call the addresses that nodes name. Switch it off behind a load balancer. Default: true. */
  learnAddresses?: boolean;
  /**
   * Hears of trouble that fails no call: a subscription or consumer that finds no node, a handler that fails or times out.
   * Must not throw. Default: `process.emitWarning`.
   */
  onWarning?: (warning: VarveError) => void;
  /**
   * `openTelemetry()` of `varve-client/opentelemetry`: traces appends, decisions and consumers, and adds `traceparent` to
   * the metadata of events appended within a trace. Default: none.
   */
  tracing?: Tracing;
  /**
   * Whether the events and timers of reactions and verdicts get `causationId` and `correlationId` in their metadata.
   * Keys that the caller has set are kept. Default: false.
   */
  causation?: boolean;
}

/** How a client reaches a further cluster. None of these options is inherited from the first cluster. */
export type ClusterOptions = Pick<ClientOptions, 'targets' | 'tls' | 'token' | 'learnAddresses'>;

/** The contents of PEM files. */
export interface TlsOptions {
  /** The authorities to trust. */
  ca?: string | Buffer;
  /** The client's own certificate chain; needs `key`. */
  cert?: string | Buffer;
  /** Its private key. */
  key?: string | Buffer;
}
