import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http2';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { ServerCredentials } from '@grpc/grpc-js';
import { GetHeadRequest, LogServiceService } from '../src/generated/varve/v1/log_service.js';
import { VarveClient } from '../src/index.js';
import { simulateTime } from './mock-group.js';
import { MockNode, until } from './mock-node.js';

/** Starts a node with a self-signed certificate for these names. */
async function secured(context: TestContext, names: string, clientUsesTls = true): Promise<VarveClient> {
  const command = `req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=node -addext subjectAltName=${names}`;
  const pem = execFileSync('openssl', command.split(' '), { stdio: 'pipe' });
  const credentials = ServerCredentials.createSsl(null, [{ private_key: pem, cert_chain: pem }]);
  return (await MockNode.start(context, { tls: clientUsesTls ? { ca: pem } : undefined }, credentials))[1];
}

/** The error of a single attempt. */
async function attempt({ cluster }: VarveClient): Promise<string> {
  return String(
    (await cluster.ask(cluster.nodes.any(), LogServiceService.getHead, GetHeadRequest.create(), 60_000, [])).error,
  );
}

test('TLS to an IP address works without the warning that Node.js 25 turns into an error', async (context) => {
  const warn = context.mock.method(process, 'emitWarning');

  assert.equal(await (await secured(context, 'IP:127.0.0.1')).head(), 0n);

  assert.equal(warn.mock.callCount(), 0);
});

test('the certificate must name the IP address', async (context) => {
  assert.match(await attempt(await secured(context, 'IP:127.0.0.2,DNS:varve.invalid')), /does not match/);
});

test('a client without TLS gets a hint', async (context) => {
  assert.match(await attempt(await secured(context, 'IP:127.0.0.1', false)), /option tls/);
});

test('an HTTP server as the target is named as a possible gateway', async (context) => {
  const server = createHttpServer((_, response) => response.writeHead(404).end()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = new VarveClient({ targets: `127.0.0.1:${(server.address() as AddressInfo).port}` });
  context.after(() => {
    client.close();
    server.close();
  });

  assert.match(await attempt(client), /such as a gateway/);
});

test('a connection error names all addresses and the cause', async (context) => {
  const servers = [0, 1].map(() => createServer((socket) => socket.destroy()).listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const targets = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`).sort();
  const client = new VarveClient({ targets });
  context.after(() => {
    client.close();
    for (const server of servers) server.close();
  });

  assert.match(await attempt(client), new RegExp(`\\(of ${targets.join(', ')}\\): UNAVAILABLE: .*connection`));
});

test('a connection that never becomes ready is replaced, and a ready one is kept', async (context) => {
  const advance = simulateTime(context);
  const [node] = await MockNode.start(context);
  const sockets: Socket[] = [];
  const proxy = createServer((socket) => {
    socket.on('error', () => undefined);
    if (sockets.push(socket) === 1) return;
    const upstream = connect(Number(node.address.split(':')[1]), '127.0.0.1').on('error', () => undefined);
    socket.on('close', () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const client = new VarveClient({ targets: `127.0.0.1:${(proxy.address() as AddressInfo).port}` });
  context.after(() => {
    client.close();
    proxy.close();
    for (const socket of sockets) socket.destroy();
  });
  void attempt(client);
  await until(() => sockets.length === 1);

  advance(7001);
  await client.head({ signal: AbortSignal.timeout(60_000) });
  advance(7001);
  await client.head();

  assert.equal(sockets.length, 2);
});
