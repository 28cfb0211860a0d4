import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import { type ChannelCredentials, Client, connectivityState, credentials, type VerifyOptions } from '@grpc/grpc-js';
import { invalid } from '../checks.js';
import type { TlsOptions } from '../client-options.js';
import { clock } from '../clock.js';
import { checkShape, SHAPES } from '../shapes.js';

const CHANNEL_OPTIONS = {
  // Only this client knows which calls may be sent again.
  'grpc.enable_retries': 0,
  // Connections that are shared with other clients would outlive close().
  'grpc.use_local_subchannel_pool': 1,
  'grpc.enable_channelz': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  'grpc.max_receive_message_length': 64 << 20,
  'grpc-node.flow_control_window': 1 << 20,
};

function credentialsOf({ ca, cert, key }: TlsOptions, verify?: VerifyOptions): ChannelCredentials {
  const bytes = (pem: string | Buffer | undefined) => (pem === undefined ? null : Buffer.from(pem));
  for (const [name, pem] of Object.entries({ ca, cert, key })) {
    if (pem?.includes('-----BEGIN') === false) throw invalid(`tls.${name}`, 'must be the contents of a PEM file');
  }
  try {
    return credentials.createSsl(bytes(ca), bytes(key), bytes(cert), verify);
  } catch (error) {
    throw invalid('tls', String(error));
  }
}

/** Nodes limit the calls of one connection, and gRPC would let further ones wait in silence. */
const CALLS_PER_CONNECTION = 100;
/** gRPC has no limit of its own. This one allows for a DNS query that is repeated after 5 s. */
const CONNECT_TIMEOUT_MS = 7_000;

/** A connection, and how many calls it has. */
export interface Connection {
  readonly address: string;
  readonly client: Client;
  calls: number;
  /** When it was created or last seen ready, by `clock.now()`. */
  healthyAt: number;
}

/** Whether to replace a connection. gRPC's own backoff would keep a restarted or moved node unused for minutes. */
function checkBroken(connection: Connection): boolean {
  const state = connection.client.getChannel().getConnectivityState(false);
  const now = clock.now();
  if (state === connectivityState.READY) connection.healthyAt = now;
  return state === connectivityState.TRANSIENT_FAILURE || now - connection.healthyAt > CONNECT_TIMEOUT_MS;
}

/** The connections to the nodes. Streams share them: in Node.js, one that is not read holds up no other. */
export class Connections {
  private readonly credentials: ChannelCredentials;
  private readonly open = new Set<Connection>();

  constructor(private readonly tls: TlsOptions | undefined) {
    // In JavaScript, `tls: true` means the same as `{}`.
    if (tls && (tls as unknown) !== true) checkShape('tls', tls, SHAPES.tls);
    this.credentials = tls ? credentialsOf(tls) : credentials.createInsecure();
  }

  /** Counts a call on a connection that has room. The caller counts it off when it ends. */
  take(address: string): Connection {
    this.closeIf(checkBroken);
    const connection = [...this.open].find((one) => one.address === address && one.calls < CALLS_PER_CONNECTION) ?? {
      address,
      client: this.connect(address),
      healthyAt: clock.now(),
      calls: 0,
    };
    this.open.add(connection);
    connection.calls++;
    return connection;
  }

  private connect(address: string): Client {
    const host = address.replace(/^\[|]?:\d+$/g, '');
    if (!this.tls || !isIP(host)) return new Client(`dns:${address}`, this.credentials, CHANNEL_OPTIONS);
    // gRPC always sends a server name (SNI), and Node.js rejects an IP address there. The certificate must still name it.
    return new Client(
      `dns:${address}`,
      credentialsOf(this.tls, { checkServerIdentity: (_name, certificate) => checkServerIdentity(host, certificate) }),
      { ...CHANNEL_OPTIONS, 'grpc.ssl_target_name_override': 'varve.invalid' },
    );
  }

  /** Calls that are under way on a closed connection go on. */
  closeIf(unwanted: (connection: Connection) => boolean): void {
    for (const connection of this.open) {
      if (!unwanted(connection)) continue;
      connection.client.close();
      this.open.delete(connection);
    }
  }
}
