import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clock } from '../clock.js';
import { unavailable } from '../transport/failure.js';

/** In a clone, the launcher may build first. */
const START_TIMEOUT_MS = 300_000;
/** Runs a node until standard input ends, which it also does if this process is killed, and then cleans up. */
const SUPERVISOR = `
exec 3<&0
varve node --config "$1/node.yaml" 2>"$1/node.log" & node=$!
{ read -r _ <&3; kill -KILL $node; } &
wait $node
tail -n 20 "$1/node.log"
rm -rf "$1"
kill -KILL -$$
`;
/** These variables would override the node's configuration, or be rejected as unknown. */
const NODE_SETTING = /^VARVE_(?!JAVA_OPTS$|SKIP_BUILD$)/;

/**
 * Starts a node with the `varve` on the `PATH`, and returns its address. The node and its data go when this process or
 * worker ends, and do not keep it alive.
 *
 * @throws VarveError `UNAVAILABLE`, with the node's output, if it fails or is not ready within five minutes
 */
export async function startTestNode(): Promise<string> {
  const [clientAddress, peerAddress] = (await freeAddresses(2)) as [string, string];
  const directory = mkdtempSync(join(tmpdir(), 'varve-test-'));
  const config = {
    nodeId: 'test',
    dataDirectory: join(directory, 'data'),
    members: [{ id: 'test', clientAddress, peerAddress }],
    tuning: { electionTimeoutMin: '100ms', electionTimeoutMax: '200ms' },
  };
  writeFileSync(join(directory, 'node.yaml'), JSON.stringify(config));
  const inherited = Object.entries(process.env).filter(([name]) => !NODE_SETTING.test(name));
  const supervisor = spawn('/bin/sh', ['-c', SUPERVISOR, 'sh', directory], {
    env: { ...Object.fromEntries(inherited), VARVE_MEMORY: '1GiB' },
    stdio: ['pipe', 'pipe', 'ignore'],
    detached: true,
  });
  supervisor.unref();
  for (const pipe of [supervisor.stdin, supervisor.stdout]) if (pipe instanceof Socket) pipe.unref();
  // Also keeps the process alive during the start.
  const timer = clock.setInterval(() => supervisor.stdin.end(), START_TIMEOUT_MS);
  return new Promise<string>((resolve, reject) => {
    let output = '';
    supervisor.stdout.on('data', (chunk) => {
      output += String(chunk);
      if (/^ready /m.test(output)) resolve(clientAddress);
    });
    supervisor.on('error', reject).on('close', () => {
      reject(unavailable(`cannot start a node; put varve on the PATH, or set VARVE_TARGET\n${output}`));
    });
  }).finally(() => clock.clearInterval(timer));
}

async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  for (const server of servers) server.close();
  return addresses;
}
