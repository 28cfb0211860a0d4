/** @module varve-client/opentelemetry */

// No other module may import the optional @opentelemetry/api.
import {
  type Attributes,
  type Context,
  context,
  isSpanContextValid,
  ROOT_CONTEXT,
  type Span,
  SpanKind,
  type SpanOptions,
  SpanStatusCode,
  trace,
  type TracerProvider,
} from '@opentelemetry/api';
import type { Appended } from '../append/types.js';
import { ConflictError, VarveError } from '../errors.js';
import type { RecordedEvent } from '../events.js';
import { readTraceparent } from './metadata.js';
import type { Tracing } from './tracing.js';

const LOG = 'messaging.destination.name';
const OUTCOME = 'varve.outcome';
/** Versions after 00 may have further fields. */
const TRACEPARENT = /^(?!ff|00.{54})[\da-f]{2}-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})(?:-|$)/;

/**
 * Returns the client option `tracing`. Its spans carry no payloads, sources, keys, tags or error messages. It needs a
 * registered context manager, as OpenTelemetry's SDK for Node.js has.
 *
 * @param provider default: the global one
 */
export function openTelemetry(provider: TracerProvider = trace.getTracerProvider()): Tracing {
  const tracer = provider.getTracer('varve-client');

  function inSpan<T>(name: string, options: SpanOptions, parent: Context, work: (span: Span) => T | Promise<T>) {
    return tracer.startActiveSpan(name, options, parent, async (span) => {
      try {
        return await work(span);
      } catch (error) {
        if (error instanceof ConflictError && options.kind !== SpanKind.CONSUMER)
          span.setAttribute(OUTCOME, 'conflict');
        else span.setAttribute('error.type', errorType(error)).setStatus({ code: SpanStatusCode.ERROR });
        throw error;
      } finally {
        span.end();
      }
    });
  }

  function write<T extends Appended | undefined>(name: string, options: SpanOptions, work: () => Promise<T>) {
    return inSpan(name, options, context.active(), async (span) => {
      const appended = await work();
      if (appended) span.setAttribute(OUTCOME, appended.replayed || appended.doneBefore ? 'replayed' : 'appended');
      return appended;
    });
  }

  return {
    traceparent,
    append(log, events, work) {
      const attributes = { ...messaging('append', 'send'), [LOG]: log, 'messaging.batch.message_count': events };
      return traceparent() ? write('append', { kind: SpanKind.PRODUCER, attributes }, work) : work();
    },
    decide: (work) => write('decide', {}, work),
    process(group, event, { log, attempt }, work) {
      const attributes = { [LOG]: log, 'messaging.consumer.group.name': group, 'varve.attempt': attempt };
      return inSpan(`process ${group}`, handler('process', event, attributes), contextOf(event) ?? ROOT_CONTEXT, work);
    },
    async project(name, event, work) {
      const parent = contextOf(event);
      return parent ? inSpan(`project ${name}`, handler('project', event), parent, () => work()) : work();
    },
  };
}

/** Bypasses the application's propagators, which could use another format, or store baggage in the log. */
function traceparent(): string | undefined {
  const span = trace.getSpanContext(context.active());
  if (!span || !isSpanContextValid(span)) return undefined;
  return `00-${span.traceId}-${span.spanId}-${Buffer.of(span.traceFlags).toString('hex')}`.toLowerCase();
}

function contextOf(event: RecordedEvent): Context | undefined {
  const [, traceId = '', spanId = '', flags = ''] = TRACEPARENT.exec(readTraceparent(event.metadata)) ?? [];
  const span = { traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true };
  return isSpanContextValid(span) ? trace.setSpanContext(ROOT_CONTEXT, span) : undefined;
}

function messaging(name: string, type: string): Attributes {
  return { 'messaging.system': 'varve', 'messaging.operation.name': name, 'messaging.operation.type': type };
}

function handler(operation: string, { position, type }: RecordedEvent, attributes: Attributes = {}): SpanOptions {
  const ofEvent = { 'messaging.message.id': String(position), 'varve.event.type': type };
  return { kind: SpanKind.CONSUMER, attributes: { ...messaging(operation, 'process'), ...ofEvent, ...attributes } };
}

/** Only the type is recorded, because messages and causes can quote payloads. */
function errorType(error: unknown): string {
  if (error instanceof VarveError) return error.code;
  return error instanceof Error ? error.constructor.name : '_OTHER';
}
