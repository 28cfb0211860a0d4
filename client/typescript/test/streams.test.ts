import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { type ConsumeRequest, ConsumeResponse } from '../src/generated/varve/v1/group_service.js';
import { OwnType } from '../src/index.js';
import { MockNode } from './mock-node.js';

/** Runs a program with a `client` of these targets. It fails unless the process ends by itself. */
async function run(targets: string, program: string): Promise<string> {
  const index = new URL('../src/index.js', import.meta.url).href;
  const whole = `import { VarveClient } from '${index}'; const client = new VarveClient({ targets: '${targets}' }); ${program}`;
  return (await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', whole], { timeout: 60_000 }))
    .stdout;
}

test('a signal ends a subscription that waits', async (context) => {
  const [, client] = await MockNode.start(context);
  const abort = new AbortController();
  const subscription = client.subscribe(abort);
  await subscription.next();
  const waiting = subscription.next();

  abort.abort(new Error('enough'));

  await assert.rejects(waiting, { code: 'ABORTED', message: /enough/ });
});

test('a subscription requests notices for onErased and onMissing, and keeps them from the loop', async (context) => {
  const [node, client] = await MockNode.start(context);
  const seen: unknown[] = [];
  node.onSubscribe = ({ tellErasures, tellMissing }) => [
    { position: 1n, type: tellMissing ? OwnType.MISSING : 'T' },
    { position: 2n, type: tellErasures ? OwnType.ERASURE_NOTICE : 'T', data: Buffer.from('{"reason":"asked"}') },
    { position: 3n, type: 'T' },
  ];

  const { value } = await client
    .subscribe({ onErased: ({ reason }) => seen.push(reason), onMissing: ({ position }) => seen.push(position) })
    .next();

  assert.deepEqual([...seen, value?.position], [1n, 'asked', 3n]);
});

test('an acknowledgement is sent before the next handler blocks the process', async (context) => {
  const [node] = await MockNode.start(context);
  const gate = mkdtempSync(join(tmpdir(), 'varve-gate-'));
  node.onConsume = (call) => {
    const deliveries = [1n, 2n].map((number) => ({ number, events: [{ source: `s${number}` }] }));
    call.write(ConsumeResponse.create({ group: { timeToAnswer: { seconds: 600n } }, deliveries }));
    call.on('data', ({ answers }: ConsumeRequest) => {
      if (answers.length > 0) rmSync(gate, { recursive: true });
    });
  };

  await run(
    node.address,
    `import { existsSync } from 'node:fs';
     await client.groups.handle('g', { sources: 'all', otherwise({ source }) {
       if (source === 's1') return;
       while (existsSync(${JSON.stringify(gate)}));
       process.exit();
     } });`,
  );
});

test('more subscriptions than a node takes on one connection all begin', async (context) => {
  const [, client] = await MockNode.start(context);

  const first = await Promise.all(Array.from({ length: 150 }, () => client.subscribe().next()));

  assert.ok(first.every(({ value }) => value?.position === 1n));
});

test('a gap in the whole log is not handed on', async (context) => {
  const [node, client] = await MockNode.start(context);
  node.head = 3n;
  node.onRead = () => [{ position: 1n }, { position: 3n }];

  await assert.rejects(client.read().next(), { code: 'INTERNAL', message: 'the node sent position 3 after 1' });
});

test('close() lets the process end, with streams of every kind open', async (context) => {
  const [node] = await MockNode.start(context);

  const printed = await run(
    node.address,
    `const consuming = client.groups.handle('g', { sources: 'all', otherwise() {} }).catch((error) => error.code);
     await client.subscribe().next();
     await client.append({ source: 's', type: 'T' });
     client.close();
     console.log(await consuming);`,
  );

  assert.equal(printed, 'CLIENT_CLOSED\n');
});

test('close() lets the process end, though a node accepts connections and says nothing', async (context) => {
  const mute = createServer((socket) => socket.on('error', () => undefined).resume()).listen(0, '127.0.0.1');
  context.after(() => mute.close());
  await once(mute, 'listening');

  const printed = await run(
    `127.0.0.1:${(mute.address() as AddressInfo).port}`,
    `console.log(await client.head({ timeoutMs: 300 }).catch((error) => error.code)); client.close();`,
  );

  assert.equal(printed, 'UNAVAILABLE\n');
});
