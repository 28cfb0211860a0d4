// Turns what nodes and connections say into errors, and decides which of them another attempt may cure.
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { status as Status, type StatusObject } from '@grpc/grpc-js';
import { type ErrorCode, LogMovedError, VarveError } from '../errors.js';
import * as pb from '../generated/varve/v1/append.js';
import { toMillis } from '../wire.js';

const BY_DETAIL: Partial<Record<number, ErrorCode>> = {
  [pb.ErrorCode.ERROR_CODE_INVALID_ARGUMENT]: 'INVALID_ARGUMENT',
  [pb.ErrorCode.ERROR_CODE_APPEND_ID_REUSED]: 'APPEND_ID_REUSED',
  [pb.ErrorCode.ERROR_CODE_FATE_UNKNOWN]: 'FATE_UNKNOWN',
  [pb.ErrorCode.ERROR_CODE_OUT_OF_RANGE]: 'OUT_OF_RANGE',
  [pb.ErrorCode.ERROR_CODE_SCOPE_TOO_WIDE]: 'SCOPE_TOO_WIDE',
  [pb.ErrorCode.ERROR_CODE_OVERLOADED]: 'OVERLOADED',
  [pb.ErrorCode.ERROR_CODE_UNAVAILABLE]: 'UNAVAILABLE',
  [pb.ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN]: 'OUTCOME_UNKNOWN',
  [pb.ErrorCode.ERROR_CODE_LOG_NOT_FOUND]: 'LOG_NOT_FOUND',
  [pb.ErrorCode.ERROR_CODE_LOG_IDENTITY_MISMATCH]: 'LOG_IDENTITY_MISMATCH',
  [pb.ErrorCode.ERROR_CODE_DEADLINE_EXCEEDED]: 'DEADLINE_EXCEEDED',
  [pb.ErrorCode.ERROR_CODE_UNIMPLEMENTED]: 'UNIMPLEMENTED',
  [pb.ErrorCode.ERROR_CODE_PERMISSION_DENIED]: 'PERMISSION_DENIED',
  [pb.ErrorCode.ERROR_CODE_STORAGE_FULL]: 'STORAGE_FULL',
  [pb.ErrorCode.ERROR_CODE_FAILED_PRECONDITION]: 'FAILED_PRECONDITION',
  [pb.ErrorCode.ERROR_CODE_EVENTS_MISSING]: 'EVENTS_GONE',
  [pb.ErrorCode.ERROR_CODE_GROUP_NOT_FOUND]: 'GROUP_NOT_FOUND',
};

/** A cut connection shows as any of the other statuses, depending on where it was cut. */
const BY_STATUS: Partial<Record<Status, ErrorCode>> = {
  [Status.INVALID_ARGUMENT]: 'INVALID_ARGUMENT',
  [Status.OUT_OF_RANGE]: 'OUT_OF_RANGE',
  [Status.NOT_FOUND]: 'LOG_NOT_FOUND',
  [Status.UNIMPLEMENTED]: 'UNIMPLEMENTED',
  [Status.PERMISSION_DENIED]: 'PERMISSION_DENIED',
  [Status.UNAUTHENTICATED]: 'UNAUTHENTICATED',
  [Status.RESOURCE_EXHAUSTED]: 'OVERLOADED',
  [Status.ALREADY_EXISTS]: 'INTERNAL',
  [Status.FAILED_PRECONDITION]: 'INTERNAL',
  [Status.DATA_LOSS]: 'INTERNAL',
};

/** How gRPC reports a peer that accepts a connection and closes it before the HTTP/2 handshake. */
const HANDSHAKE_FAILURE = /Last error: (Failed to connect|Protocol error|Connection closed|read ECONNRESET|write E)/;
const TLS_HINT = 'the node closed the connection; if it uses TLS, check that the option tls is set: ';
const GATEWAY_HINT = "this is an HTTP server such as a gateway; use a node's client address: ";

const RETRIABLE: readonly ErrorCode[] = ['OVERLOADED', 'UNAVAILABLE', 'OUTCOME_UNKNOWN', 'DEADLINE_EXCEEDED'];

export function isRetriable(error: unknown): boolean {
  return error instanceof VarveError && RETRIABLE.includes(error.code);
}

export function unavailable(message: string): VarveError {
  return new VarveError('UNAVAILABLE', message);
}

export function fromDetail(error: pb.Error): VarveError {
  if (error.preciseCode === pb.ErrorCode.ERROR_CODE_LOG_MOVED) return new LogMovedError(error.message, error.movedTo);
  const code = BY_DETAIL[error.preciseCode] ?? BY_DETAIL[error.code] ?? 'INTERNAL';
  return new VarveError(code, error.message || code, {
    field: error.field,
    retryAfterMs: toMillis(error.retryAfter),
    violation: error.violation,
  });
}

export function fromStatus(node: string, status: StatusObject): VarveError {
  if (status.code === Status.OK) return unavailable(`${node} ended the stream`);
  const detail = detailOf(status);
  if (detail) return fromDetail(detail);
  const isHttp = status.code === Status.UNIMPLEMENTED && status.details.includes('404');
  const hint = isHttp ? GATEWAY_HINT : HANDSHAKE_FAILURE.test(status.details) ? TLS_HINT : '';
  return new VarveError(
    BY_STATUS[status.code] ?? 'UNAVAILABLE',
    `${node}: ${Status[status.code]}: ${hint}${status.details}`,
  );
}

/** The trailer is a google.rpc.Status, whose field 3 lists Any messages: a type in field 1, a value in field 2. */
function detailOf({ metadata }: StatusObject): pb.Error | undefined {
  const [trailer] = metadata.get('grpc-status-details-bin');
  if (!(trailer instanceof Buffer)) return undefined;
  try {
    const any = fieldsOf(trailer, 3).find((one) =>
      Buffer.concat(fieldsOf(one, 1)).toString().endsWith('/varve.v1.Error'),
    );
    return any && pb.Error.decode(Buffer.concat(fieldsOf(any, 2)));
  } catch {
    // The status itself still says what went wrong.
    return undefined;
  }
}

function fieldsOf(message: Uint8Array, wanted: number): Uint8Array[] {
  const found = [];
  const reader = new BinaryReader(message);
  while (reader.pos < reader.len) {
    const [number, wireType] = reader.tag();
    if (number === wanted) found.push(reader.bytes());
    else reader.skip(wireType);
  }
  return found;
}
