/** Everything this module throws, reports or shows in a status. */
export class VarveError extends Error {
  /**
   * @param {string} code one of the gateway's codes, or one of this module's own (see VarveErrorCode)
   * @param {string} detail for people: names the field, the limit and the value
   * @param {object} [more] status, field, retryAfterMs, expectedSeq, clientSeq, pointer, rule, cause
   */
  constructor(code, detail, more = {}) {
    super(`${code}: ${detail}`, more.cause === undefined ? undefined : { cause: more.cause });
    this.name = 'VarveError';
    this.code = code;
    this.detail = detail;
    this.status = more.status ?? 0;
    for (const name of ['field', 'retryAfterMs', 'expectedSeq', 'clientSeq', 'pointer', 'rule', 'others']) {
      if (more[name] !== undefined) this[name] = more[name];
    }
  }
}

const invalid = (field, detail) => new VarveError('INVALID_ARGUMENT', detail, { field });

const closedError = () => new VarveError('CLOSED', 'this varve was closed');

/** The plain form of an error, for a status and for other tabs. */
function plainError(error) {
  if (error === null || error === undefined) return undefined;
  const plain = { code: error.code ?? 'INTERNAL', detail: error.detail ?? String(error.message ?? error) };
  for (const name of ['status', 'field', 'retryAfterMs', 'clientSeq', 'pointer', 'rule']) {
    if (error[name] !== undefined && error[name] !== 0) plain[name] = error[name];
  }
  return plain;
}

function asVarveError(error, code, detail) {
  return error instanceof VarveError ? error : new VarveError(code, `${detail}: ${error?.message ?? error}`, { cause: error });
}

/** Whether it is a source that the gateway refuses to read, and not this client, nor for now. */
const refusesSource = (error) => error?.code === 'PERMISSION_DENIED' || error?.status === 400;

/** A rejection handler that runs the fallback if the store is full. */
const ifFull = (fallback) => (error) => (error.code === 'QUOTA_EXCEEDED' ? fallback() : Promise.reject(error));

export { ifFull, invalid, closedError, plainError, asVarveError, refusesSource };
