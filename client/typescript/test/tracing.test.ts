import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';
import { SpanStatusCode } from '@opentelemetry/api';
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node';
import { OutcomeUnknownError, type RecordedEvent, VarveClient } from '../src/index.js';
import { openTelemetry } from '../src/tracing/opentelemetry.js';
import { MockNode, until } from './mock-node.js';

const TRACEPARENT = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
const EVENT = { source: 'secret', type: 'Happened', key: 'secret', tags: ['secret'], json: 'secret' };

// Created first, as in an application that registers its SDK later.
const tracing = openTelemetry();
const exporter = new InMemorySpanExporter();
const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] });
provider.register();
beforeEach(() => exporter.reset());

const inRequest = <T>(work: () => T) => provider.getTracer('test').startActiveSpan('request', work);
const sentMetadata = (node: MockNode) => node.appends.map(({ events }) => String(events[0]?.metadata));
const recorded = (traceparent: unknown) =>
  ({ ...EVENT, position: 1n, metadata: Buffer.from(JSON.stringify({ traceparent })) }) as unknown as RecordedEvent;

test('the retry of an unknown outcome repeats the first context', async (context) => {
  const [silent, first] = await MockNode.start(context, { tracing });
  silent.onAppend = () => undefined;
  const failing = inRequest(() => first.append(EVENT)).catch((error: unknown) => error);
  await until(() => silent.appends.length);
  first.close();
  const error = await failing;
  assert.ok(error instanceof OutcomeUnknownError);
  const { traceId, spanId } = exporter.getFinishedSpans()[0]?.spanContext() ?? assert.fail();
  assert.match(sentMetadata(silent).join(), new RegExp(`"traceparent":"00-${traceId}-${spanId}-`));

  for (const options of [{ tracing }, {}]) {
    const [node, client] = await MockNode.start(context, options);
    await inRequest(() => client.append(EVENT, { appendId: error.appendId }));
    assert.deepEqual(sentMetadata(node), [sentMetadata(silent)[0]]);
  }
});

test('appends outside a trace or with an own id get no context, and all keep their order', async (context) => {
  const [node, client] = await MockNode.start(context, { tracing });
  const appendId = await client.newAppendId();

  await Promise.all([
    inRequest(() => client.append(EVENT)),
    client.append(EVENT),
    inRequest(() => client.append(EVENT, { appendId })),
  ]);

  assert.deepEqual(
    sentMetadata(node).map(({ length }) => length),
    [73, 0, 0],
  );
  assert.equal(exporter.getFinishedSpans().length, 2);
});

test('a client without the option ignores a registered SDK', async (context) => {
  const [node, client] = await MockNode.start(context);
  await inRequest(() => client.decide(() => EVENT));
  assert.deepEqual([sentMetadata(node), exporter.getFinishedSpans()], [[''], []]);
});

test('spans tell conflicts from errors, and hold no content', async (context) => {
  const [node, client] = await MockNode.start(context, { tracing });
  node.onAppend = () => ({ conflict: { failed: [{ index: 0 }] } });

  await assert.rejects(
    tracing.project('p', recorded(TRACEPARENT), () =>
      client.append(EVENT, { conditions: [{ source: 'secret', exists: true }] }),
    ),
    /secret/,
  );
  await assert.rejects(
    client.decide(() => Promise.reject(new RangeError('secret'))),
    /secret/,
  );

  const spans = exporter
    .getFinishedSpans()
    .map(({ name, status, attributes, events }) => ({ name, status, attributes, events }));
  assert.deepEqual(
    spans.map(({ name, status, attributes }) => [
      name,
      status.code,
      attributes['error.type'] ?? attributes['varve.outcome'],
    ]),
    [
      ['append', SpanStatusCode.UNSET, 'conflict'],
      ['project p', SpanStatusCode.ERROR, 'CONFLICT'],
      ['decide', SpanStatusCode.ERROR, 'RangeError'],
    ],
  );
  assert.deepEqual(
    spans.map(({ attributes }) => attributes['messaging.operation.name']),
    ['append', 'project', undefined],
  );
  assert.doesNotMatch(JSON.stringify(spans), /secret/);
});

test('handlers ignore malformed contexts, and keep the sampling decision', async () => {
  const projected = (traceparent: unknown) =>
    tracing.project('p', recorded(traceparent), () => tracing.traceparent() ?? '');
  for (const malformed of [
    undefined,
    [TRACEPARENT],
    `${TRACEPARENT}-more`,
    `ff${TRACEPARENT.slice(2)}`,
    TRACEPARENT.replace(/\w/g, '0'),
  ])
    assert.equal(await projected(malformed), '');
  assert.match(await projected(TRACEPARENT.replace('-01', '-00')), /^00-0af765.*-00$/);
  assert.deepEqual(exporter.getFinishedSpans(), []);
  assert.match(await projected(`01${TRACEPARENT.slice(2)}-more`), /^00-0af765/);
});

test('a wrong option or traceparent is refused', async (context) => {
  const [node, client] = await MockNode.start(context);
  for (const wrong of [true, provider, openTelemetry])
    assert.throws(() => new VarveClient({ targets: node.address, tracing: wrong as never }), { field: 'tracing' });
  const appendId = { ...(await client.newAppendId()), traceparent: '"' };
  await assert.rejects(client.append(EVENT, { appendId }), { field: 'appendId.traceparent' });
});
