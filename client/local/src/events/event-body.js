import { base64, utf8Length } from '../encoding.js';
import { invalid, VarveError } from '../errors.js';
import { LIMITS, LOG_LIMITS } from '../limits.js';
import { dataJson, HALF, isBlob, isBytes, JsonWriter, LONE_SURROGATE } from './json.js';
import { EXACT, parseEvents, seenEvent } from './numbers.js';

const NAMES = ['type', 'sourceType', 'streamType', 'streamId', 'key', 'contentType', 'id'];
const PAYLOADS = ['data', 'dataBase64', 'dataJson'];
const FIELDS = new Set([...NAMES, 'occurred', 'tags', 'tombstone', ...PAYLOADS, 'metadata']);

function name(value, field, limits = LOG_LIMITS) {
  if (typeof value !== 'string' || value === '') throw invalid(field, `${field} must be a string that is not empty`);
  if (LONE_SURROGATE.test(value)) throw invalid(field, `${field} ${HALF}`);
  if (value.includes('\0')) throw invalid(field, `${field} contains NUL`);
  if (value.length > limits.nameBytes / 3) atMost(utf8Length(value), limits, 'nameBytes', field, 'INVALID_ARGUMENT');
  return value;
}

function atMost(size, limits, limit, field, code) {
  if (size <= limits[limit]) return;
  const what = limit === 'tags' ? 'entries' : 'bytes';
  const set = limits[limit] === LOG_LIMITS[limit] ? `; if the log is configured to take more, say so with openVarve({ limits: { ${limit} } })` : '';
  throw new VarveError(code, `${field} has ${size} ${what}; at most ${limits[limit]}${set}`, { field });
}

function time(value) {
  const parts = typeof value === 'string' && /^(\d{4})-(\d\d)-(\d\d)T([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d{1,9})?(Z|[+-][01]\d:[0-5]\d)$/i.exec(value);
  const [year, month, day] = parts ? parts.slice(1, 4).map(Number) : [0];
  if (year === 0 || month < 1 || month > 12 || day < 1 || day > new Date(Date.UTC(2000 + (year % 400), month, 0)).getUTCDate()) {
    throw invalid('occurred', 'occurred must be a time such as 2026-11-21T10:15:30.123Z, in the years 1 to 9999');
  }
  return value;
}

function tagsOf(tags, limits) {
  if (!Array.isArray(tags)) throw invalid('tags', 'tags must be an array of strings');
  atMost(tags.length, limits, 'tags', 'tags', 'INVALID_ARGUMENT');
  return tags.map((tag, i) => {
    if (tags.indexOf(tag) < i) throw invalid(`tags[${i}]`, `tags[${i}] is there twice: '${tag}'`);
    return name(tag, `tags[${i}]`, limits);
  });
}

/** The payload as fields of the JSON that is stored; a promise of them for a Blob, which has to be read first. */
function payload(event, limits) {
  const [field, second] = PAYLOADS.filter((one) => event[one] !== undefined);
  if (second !== undefined) throw invalid(field, `${field} and ${second} exclude each other`);
  const value = event[field];
  const fits = (size) => atMost(size, limits, 'payloadBytes', field, 'PAYLOAD_TOO_LARGE');
  // Without a type, bytes that happen to be JSON would be read as JSON.
  const bytes = (text, type) => `,"dataBase64":"${text}"${event.contentType === undefined ? `,"contentType":${JSON.stringify(type)}` : ''}`;
  if (field === 'dataBase64') {
    if (typeof value !== 'string' || !/^[A-Za-z0-9+/]*={0,2}$/.test(value) || (value.endsWith('=') ? value.length % 4 > 0 : value.length % 4 === 1)) {
      throw invalid(field, 'dataBase64 must be a string in base64');
    }
    fits(Math.floor((value.replace(/=+$/, '').length * 3) / 4));
    return `,"dataBase64":"${value}"`;
  }
  if (field === 'dataJson') {
    try {
      JSON.parse(value);
    } catch (cause) {
      throw new VarveError('INVALID_ARGUMENT', `dataJson is not the text of a JSON value: ${cause.message}`, { field, cause });
    }
    const parsed = seenEvent(parseEvents(`{"data":${value}}`));
    new JsonWriter(field).write(parsed.data, EXACT.get(parsed)?.get('data')); // refuses what the log would
    fits(utf8Length(value));
    return `,"data":${value}`;
  }
  if (field === undefined) return '';
  if (isBlob(value)) {
    if (typeof value.arrayBuffer !== 'function') throw invalid(field, 'this runtime cannot read a Blob: give a Uint8Array');
    fits(value.size);
    const type = value.type === '' || /^application\/json\b|\+json\b/i.test(value.type) ? 'application/octet-stream' : name(value.type, 'data.type', limits);
    return value.arrayBuffer().then(
      (buffer) => bytes(base64(new Uint8Array(buffer)), type),
      (cause) => {
        throw new VarveError('INVALID_ARGUMENT', `data cannot be read: ${cause?.message ?? cause}`, { field, cause });
      },
    );
  }
  if (isBytes(value)) {
    fits(value.byteLength);
    const all = ArrayBuffer.isView(value) ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength) : new Uint8Array(value);
    return bytes(base64(all), 'application/octet-stream');
  }
  const json = new JsonWriter(field).write(value);
  fits(utf8Length(json));
  return `,"data":${json}`;
}

/** The event as the JSON that is stored and sent, the same bytes on every attempt; a promise of it for a Blob. */
function eventBody(source, event, limits) {
  if (event === null || typeof event !== 'object') throw invalid('event', 'an event is an object with at least a type');
  const body = { source };
  for (const field of Object.keys(event)) {
    if (!FIELDS.has(field)) throw invalid(field, `an event has no field '${field}'; it has ${[...FIELDS].join(', ')}`);
    if (event[field] === undefined) continue;
    if (NAMES.includes(field)) body[field] = name(event[field], field, limits);
  }
  if (body.type === undefined) throw invalid('type', 'an event needs a type');
  if (event.occurred !== undefined) body.occurred = time(event.occurred);
  if (event.tags !== undefined) {
    const tags = tagsOf(event.tags, limits);
    if (tags.length > 0) body.tags = tags;
  }
  if (event.tombstone !== undefined && typeof event.tombstone !== 'boolean') {
    throw invalid('tombstone', 'tombstone must be true or false');
  }
  if (event.tombstone) {
    if (body.key === undefined) throw invalid('tombstone', 'a tombstone removes a key, so it needs one');
    body.tombstone = true;
  }
  let metadata = '';
  if (event.metadata !== undefined) {
    const json = new JsonWriter('metadata').write(event.metadata);
    if (json === 'null') throw invalid('metadata', 'metadata is null: leave it out instead');
    atMost(utf8Length(json), limits, 'metadataBytes', 'metadata', 'PAYLOAD_TOO_LARGE');
    metadata = `,"metadata":${json}`;
  }
  const labels = JSON.stringify(body).slice(0, -1);
  const whole = (data) => {
    const json = `${labels}${data}${metadata}}`;
    const bytes = utf8Length(json);
    if (bytes > LIMITS.eventBytes) {
      throw new VarveError('PAYLOAD_TOO_LARGE', `the event has ${bytes} bytes; at most ${LIMITS.eventBytes}`, { field: 'data' });
    }
    return json;
  };
  const data = payload(event, limits);
  return typeof data === 'string' ? whole(data) : data.then(whole);
}

/** The body with which one of this device's events in the log can be sent again, if any. The gateway adds its own tags. */
function bodyOf(logged) {
  const event = Object.fromEntries([...NAMES, 'occurred', 'tombstone', 'metadata', 'dataBase64'].map((field) => [field, logged[field]]));
  event.tags = logged.tags?.filter((tag) => !tag.startsWith('_varve/'));
  try {
    event.dataJson = dataJson(seenEvent(logged));
    return eventBody(logged.source, event, Object.fromEntries(Object.keys(LOG_LIMITS).map((limit) => [limit, Infinity])));
  } catch {
    return undefined; // it is then reported as lost
  }
}

export { name, eventBody, bodyOf };
