import { type ChannelCredentials, Client, connectivityState, credentials } from '@grpc/grpc-js';
import { invalid } from '../checks.js';
import type { TlsOptions } from '../client-options.js';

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

function credentialsOf({ ca, cert, key }: TlsOptions): ChannelCredentials {
  const bytes = (pem: string | Buffer | undefined) => (pem === undefined ? null : Buffer.from(pem));
  for (const [name, pem] of Object.entries({ ca, cert, key })) {
    if (pem?.includes('-----BEGIN') === false) throw invalid(`tls.${name}`, 'must be the contents of a PEM file');
  }
  try {
    return credentials.createSsl(bytes(ca), bytes(key), bytes(cert));
  } catch (error) {
    throw invalid('tls', String(error));
  }
}

/** Nodes limit the calls of one connection, and gRPC would let further ones wait in silence. */
const CALLS_PER_CONNECTION = 100;

/** A connection, and how many calls it has. */
export interface Connection {
  readonly address: string;
  readonly client: Client;
  calls: number;
}

/** The connections to the nodes. Streams share them: in Node.js, one that is not read holds up no other. */
export class Connections {
  private readonly credentials: ChannelCredentials;
  private readonly open = new Set<Connection>();

  constructor(tls: TlsOptions | undefined) {
    this.credentials = tls ? credentialsOf(tls) : credentials.createInsecure();
  }

  /** Counts a call on a connection that has room. The caller counts it off when it ends. */
  take(address: string): Connection {
    // A broken connection is replaced, since gRPC's own back-off would keep a restarted node unused for minutes.
    this.closeIf(
      ({ client }) => client.getChannel().getConnectivityState(false) === connectivityState.TRANSIENT_FAILURE,
    );
    const connection = [...this.open].find((one) => one.address === address && one.calls < CALLS_PER_CONNECTION) ?? {
      address,
      client: new Client(`dns:${address}`, this.credentials, CHANNEL_OPTIONS),
      calls: 0,
    };
    this.open.add(connection);
    connection.calls++;
    return connection;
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
