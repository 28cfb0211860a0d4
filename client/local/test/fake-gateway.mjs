/**
 * TEST CODE. A small gateway in memory for the tests of varve-local.js: the routes that it uses, after the same
 * contract as the real one, on a real HTTP server, with faults that a test asks for. It is no gateway: nothing is
 * durable, nothing is replicated, and of conditions, filters and bytes it knows nothing.
 */
import { createServer } from 'node:http';
import { createHash, randomUUID, webcrypto } from 'node:crypto';

const LIMIT_EVENT_BYTES = 64 * 1024;

export class FakeGateway {
  events = []; // events[i] is at position i + 1
  origins = new Map(); // client + ' ' + buffer → [{digest, position}], index = clientSeq − 1
  logIdentity = randomUUID();
  mode = 'keys';
  tokenLifetimeSeconds = 900;
  challenges = new Set();
  tokens = new Map(); // token → {clientId, endsAt}
  refusedClients = new Map(); // client id → problem code
  streams = new Set();
  requests = [];
  granted = ['*']; // to every caller, to read and to append
  shares = []; // of every caller
  heartbeatMs = 0;
  isCutOff = false; // from its cluster: it fails requests, and its streams have only heartbeats
  pageEvents = 1000;
  refuse = () => null; // (event) → problem or null: refused for good
  /** (request) → {status, headers, body} to answer instead, 'cut-before', 'cut-after', 'hang-after', 'twice', {delayMs}, or null */
  fault = () => null;
  now = () => Date.now();
  /** (path, response) → whether it was a file, and was answered */
  files = () => false;
  #cutLogs = new Map(); // a former identity → the chosen point to which it was restored
  #verdicts = new Map(); // an intent's position → its verdict's
  #goneKeys = new Map(); // position → the key of the event that is gone from there

  async start(port = 0) {
    // Only its clients close idle connections: neither side meets one that the other is closing.
    this.server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
      this.#handle(request, response).catch((error) => {
        if (!response.headersSent) this.#problem(response, 500, 'INTERNAL', String(error?.stack ?? error));
        else response.destroy();
      });
    });
    await new Promise((resolve) => this.server.listen(port, '127.0.0.1', resolve));
    this.port = this.server.address().port;
    this.url = `http://127.0.0.1:${this.port}`;
    return this;
  }

  async stop() {
    for (const stream of this.streams) stream.response.destroy();
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }

  get head() {
    return this.events.length;
  }

  /** The log as JSON values, for `load`. */
  dump() {
    return { logIdentity: this.logIdentity, events: this.events, origins: [...this.origins], verdicts: [...this.#verdicts] };
  }

  load(dump) {
    const { logIdentity, events, origins, verdicts } = structuredClone(dump);
    Object.assign(this, { logIdentity, events, origins: new Map(origins) });
    this.#verdicts = new Map(verdicts);
  }

  /** Another writer's event. */
  append(event) {
    this.#add({ ...event });
    this.#publish();
    return this.head;
  }

  /** Another writer's event, with that JSON text as its data: numbers stay as they are written. */
  appendText(event, text) {
    return this.append({ ...event, data: new JsonText(text) });
  }

  /** The intents that have no verdict, in order. */
  get undecided() {
    return this.events.filter((event) => event.source.startsWith('_varve/intents/') && !this.#verdicts.has(event.position));
  }

  /** Decides an intent in one append: accepts it with these events, or refuses it with `{reason, details}`. */
  decide(intent, outcome) {
    const isAccepted = Array.isArray(outcome);
    for (const event of isAccepted ? outcome : []) this.#add({ ...event, tags: [`_varve/intent:${intent.id}`] });
    const data = { intentPosition: intent.position, ...(isAccepted ? { events: outcome.length } : outcome) };
    const source = intent.source.replace('/intents/', '/verdicts/');
    this.#verdicts.set(intent.position, this.head + 1);
    return this.append({ source, type: isAccepted ? 'IntentAccepted' : 'IntentRefused', key: intent.id ?? `@${intent.position}`, data });
  }

  /** Leaves a stub of an event, and tells its source. */
  erase(position) {
    const { source } = this.#stub(position, '_varve/Erased');
    this.append({ source, type: '_varve/ErasureNotice', data: { positions: [position] } });
  }

  /** Sets `name` to null in an event's data or metadata, and tells its source. Returns the notice's position. */
  eraseName(position, part = 'data') {
    return this.#eraseFields(position, { [part]: { ...this.events[position - 1][part], name: null } }, { [part]: ['/name'] });
  }

  /** Like `eraseName`, for the tags with this name. */
  eraseTags(position, name) {
    return this.#eraseFields(position, { tags: this.events[position - 1].tags.filter((tag) => !tag.startsWith(`${name}:`)) }, { tagNames: [name] });
  }

  #eraseFields(position, changes, fields) {
    const event = this.events[position - 1];
    const { source, version, clientId, bufferId, clientSeq } = event;
    this.events = this.events.with(position - 1, { ...event, ...changes });
    if (clientSeq) this.origins.get(`${clientId} ${bufferId}`)[clientSeq - 1].isUncompared = true;
    const data = { versions: [], positions: [], redacted: [{ version, position }], fields: { data: [], metadata: [], tagNames: [], ...fields } };
    return this.append({ source, type: '_varve/ErasureNotice', data });
  }

  /** Lets an event expire: only readers that ask for `missing` get past it. */
  expire(position) {
    this.#stub(position, '_varve/Missing');
  }

  #stub(position, type) {
    const { source, key, version } = this.events[position - 1];
    if (key !== undefined) this.#goneKeys.set(position, key);
    return (this.events[position - 1] = { position, source, version, type });
  }

  /** A restored log: only the first `positions` of its history, under a new identity. */
  restore(positions) {
    this.events = this.events.slice(0, positions);
    for (const [key, numbers] of this.origins) this.origins.set(key, numbers.slice(0, prefixLength(numbers, (n) => n.position <= positions)));
    for (const [intent, verdict] of this.#verdicts) if (verdict > positions) this.#verdicts.delete(intent);
    this.logIdentity = randomUUID();
    for (const stream of [...this.streams]) {
      this.#send(stream, `event: reset\ndata: ${JSON.stringify({ logIdentity: this.logIdentity, reason: 'restored' })}\n\n`);
      stream.response.end();
    }
  }

  /** A restore to a chosen position, from a backup that ends at `backedUp`: the numbers that the backup had become voids. */
  cut(position, backedUp = this.head) {
    this.#cutLogs.set(this.logIdentity, position);
    for (const [key, numbers] of this.origins) {
      const [kept, end] = [position, backedUp].map((limit) => prefixLength(numbers, (n) => n.position <= limit));
      this.origins.set(key, numbers.slice(0, end).map((n, i) => (i < kept ? n : { digest: '{"void":true}', position: 0, isLost: true })));
    }
    this.restore(position);
  }

  /** Ends all streams as a network does. */
  cutStreams() {
    for (const stream of [...this.streams]) stream.response.destroy();
  }

  /** Sends something to all streams as it stands, and ends them if asked to. */
  sendToStreams(text, end = false) {
    for (const stream of [...this.streams]) {
      this.#send(stream, text);
      if (end) stream.response.end();
    }
  }

  setShares(...prefixes) {
    this.shares = prefixes.map((prefix) => ({ prefix, access: 'readAndAppend' }));
    for (const stream of this.streams) {
      if (this.#mayRead(stream.query, stream.login)) this.#sendGrantsTag(stream);
      else if (!stream.response.writableEnded) stream.response.end('event: problem\ndata: {"code":"PERMISSION_DENIED","status":403,"detail":"withdrawn"}\n\n');
    }
  }

  /** A login's claim `prefixes` grants more. */
  allows(name, login) {
    return ['_varve/', ...this.granted, ...(login?.prefixes ?? []), ...this.shares.map(({ prefix }) => prefix)].some((prefix) => prefix === '*' || name.startsWith(prefix));
  }

  #mayRead(query, login) {
    const names = [...query.getAll('source'), ...query.getAll('under')];
    return (names.length > 0 ? names : query.getAll('prefix')).every((name) => this.allows(name, login));
  }

  #sendGrantsTag(stream) {
    if (stream.query.has('grants')) this.#send(stream, `event: grants\ndata: ${json({ tag: json(this.shares) })}\n\n`);
  }

  revokeTokens() {
    this.tokens.clear();
  }

  // --- requests

  async #handle(request, response) {
    const url = new URL(request.url, this.url);
    const parameters = Object.fromEntries(url.searchParams);
    let text = '';
    request.setEncoding('utf8');
    for await (const piece of request) text += piece;
    const seen = { method: request.method, path: url.pathname, parameters, text, headers: request.headers };
    this.requests.push(seen);
    if (this.requests.length > 10_000) this.requests.shift();
    if (this.files(seen.path, response)) return;
    const fault = this.isCutOff ? { status: 503 } : this.fault(seen);
    if (fault === 'cut-before') return request.socket.destroy();
    if (fault?.delayMs) await new Promise((resolve) => setTimeout(resolve, fault.delayMs));
    if (fault?.status) {
      response.writeHead(fault.status, fault.headers ?? { 'content-type': 'text/plain' });
      return response.end(fault.body ?? '');
    }
    if (fault === 'hang-after') return this.#route(seen, url, new Discarded());
    if (fault === 'twice') await this.#route(seen, url, new Discarded());
    if (fault === 'cut-after') {
      await this.#route(seen, url, new Discarded());
      return request.socket.destroy();
    }
    return this.#route(seen, url, response);
  }

  async #route(seen, url, response) {
    const body = seen.text === '' ? {} : JSON.parse(seen.text);
    const route = `${seen.method} ${seen.path}`;
    if (route === 'GET /v1/identity') {
      return this.#answer(response, { mode: this.mode, audience: 'varve', selfRegistration: true, tokenLifetimeSeconds: this.tokenLifetimeSeconds });
    }
    if (route === 'POST /v1/identity/challenge') {
      const challenge = randomUUID();
      this.challenges.add(challenge);
      return this.#answer(response, { challenge, audience: 'varve', expires: new Date(this.now() + 60_000).toISOString() });
    }
    if (route === 'POST /v1/identity/token') return this.#token(body, seen.headers.authorization, response);
    const caller = this.#caller(seen, body);
    if (caller === null) return this.#problem(response, 401, 'UNAUTHENTICATED', 'no valid token');
    if (route === 'DELETE /v1/identity/token') {
      this.tokens.delete(seen.headers.authorization.slice('Bearer '.length));
      return response.writeHead(204).end();
    }
    const expected = seen.parameters.logIdentity ?? body.logIdentity;
    if (expected !== undefined && expected !== this.logIdentity) {
      return this.#problem(response, 409, 'LOG_IDENTITY_MISMATCH', `the log is ${this.logIdentity}`);
    }
    const login = this.tokens.get(seen.headers.authorization?.slice('Bearer '.length))?.login;
    const granted = [...this.granted, ...(login?.prefixes ?? [])];
    const denied = body.events?.find(({ source }) => source !== undefined && !this.allows(source, login));
    if (denied || !this.#mayRead(url.searchParams, login)) return this.#problem(response, 403, 'PERMISSION_DENIED', 'no grant', { clientSeq: denied?.clientSeq });
    if (route === 'GET /v1/head') return this.#answer(response, { head: this.head });
    if (route.startsWith('GET /v1/intents/')) return this.#intent(Number(seen.path.split('/').at(-1)), caller, response);
    switch (route) {
      case 'POST /v1/push':
        return this.#push(body, caller, response);
      case 'GET /v1/origin': {
        const numbers = this.origins.get(`${caller} ${seen.parameters.bufferId}`) ?? [];
        const kept = prefixLength(numbers, ({ isLost }) => !isLost);
        const cutAfter = this.#cutLogs.has(seen.parameters.formerLog) ? kept : undefined;
        const lostEvents = this.lostEvents ?? (numbers.length - kept || undefined);
        return this.#answer(response, { clientId: caller, bufferId: seen.parameters.bufferId, landedThrough: numbers.length, head: this.head, lostEvents, cutAfter, cutVoids: this.cutVoids, cutPosition: this.#cutLogs.get(seen.parameters.formerLog) });
      }
      case 'GET /v1/grants':
        return this.#answer(response, { tag: json(this.shares), read: granted, append: granted, shares: this.shares });
      case 'GET /v1/events':
        return this.#page(seen.parameters, response);
      case 'GET /v1/latest':
        return this.#latest(seen.parameters, response);
      case 'GET /v1/source':
        return this.#answer(response, this.#source(seen.parameters.source));
      case 'GET /v1/sources':
        return this.#sources(seen.parameters, response);
      case 'GET /v1/stream':
        return this.#stream(url.searchParams, caller, login, response);
      default:
        return this.#problem(response, 404, 'NOT_FOUND', `nothing at ${route}`);
    }
  }

  #caller(seen, body) {
    if (this.mode === 'open') return seen.parameters.clientId ?? body.clientId ?? 'anybody';
    const token = /^Bearer (.+)$/.exec(seen.headers.authorization ?? '')?.[1];
    const known = this.tokens.get(token);
    return known !== undefined && known.endsAt > this.now() ? known.clientId : null;
  }

  async #token({ publicKey, challenge, signature }, authorization, response) {
    const claims = authorization?.split('.')[1];
    const login = claims && JSON.parse(Buffer.from(claims, 'base64url'));
    if (login?.exp * 1000 < this.now()) return this.#problem(response, 401, 'UNAUTHENTICATED', 'the login has expired');
    if (!this.challenges.delete(challenge)) return this.#problem(response, 401, 'CHALLENGE_REFUSED', 'unknown challenge');
    const { crv, kty, x, y } = publicKey;
    const key = await webcrypto.subtle.importKey('jwk', publicKey, { name: 'ECDSA', namedCurve: 'P-256' }, false, ['verify']);
    const text = new TextEncoder().encode(`varve-identity-v1\nvarve\n${challenge}`);
    const algorithm = { name: 'ECDSA', hash: 'SHA-256' };
    if (!(await webcrypto.subtle.verify(algorithm, key, Buffer.from(signature, 'base64url'), text))) {
      return this.#problem(response, 401, 'UNAUTHENTICATED', 'the signature is wrong');
    }
    const clientId = createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');
    const refused = this.refusedClients.get(clientId) ?? this.refusedClients.get('*');
    if (refused !== undefined) return this.#problem(response, 403, refused, 'this client gets no token');
    const token = randomUUID();
    const endsAt = this.now() + this.tokenLifetimeSeconds * 1000;
    this.tokens.set(token, { clientId, endsAt, login });
    return this.#answer(response, { clientId, token, expires: new Date(endsAt).toISOString(), grants: { read: ['*'], append: ['*'] } });
  }

  // --- appending

  #push({ clientId, bufferId, events }, caller, response) {
    if (clientId !== caller) return this.#problem(response, 403, 'PERMISSION_DENIED', 'another client', { field: 'clientId' });
    const key = `${caller} ${bufferId}`;
    const numbers = this.origins.get(key) ?? [];
    const first = events[0].clientSeq;
    events.forEach((event, i) => {
      if (event.clientSeq !== first + i) throw new Error('numbers must be contiguous');
    });
    if (first > numbers.length + 1) {
      return this.#problem(response, 409, 'SEQUENCE_GAP', 'numbers are missing', { expectedSeq: numbers.length + 1 });
    }
    const digests = events.map(({ clientSeq, ...event }) => JSON.stringify(event));
    for (let i = 0; i < events.length; i++) {
      const known = numbers[events[i].clientSeq - 1];
      if (known !== undefined && !known.isUncompared && known.digest !== digests[i]) {
        return this.#problem(response, 409, 'ORIGIN_DIVERGED', `number ${events[i].clientSeq} is another event`);
      }
    }
    for (let i = 0; i < events.length; i++) {
      if (events[i].void || events[i].clientSeq <= numbers.length) continue;
      const refused = digests[i].length > LIMIT_EVENT_BYTES ? { status: 413, code: 'PAYLOAD_TOO_LARGE' } : this.refuse(events[i]);
      if (refused) {
        const others = refused.listsOthers && events.slice(i + 1).filter((event) => !event.void && this.refuse(event)).map(({ clientSeq }) => ({ ...refused, clientSeq, detail: `event ${clientSeq}` }));
        return this.#problem(response, refused.status, refused.code, 'refused for good', { clientSeq: refused.silent ? undefined : events[i].clientSeq, others, ...refused.more });
      }
    }
    const positions = [];
    for (let i = 0; i < events.length; i++) {
      const { clientSeq, ...event } = events[i];
      if (clientSeq > numbers.length) {
        const position = event.void ? 0 : this.#add({ ...event, clientId: caller, bufferId, clientSeq });
        numbers.push({ digest: digests[i], position });
      }
      positions.push({ clientSeq, position: numbers[clientSeq - 1].position });
    }
    this.origins.set(key, numbers);
    this.#publish();
    const uncomparedThrough = events.findLast(({ clientSeq }) => numbers[clientSeq - 1].isUncompared)?.clientSeq;
    return this.#answer(response, { clientId: caller, bufferId, landedThrough: numbers.length, head: this.head, positions, uncomparedThrough });
  }

  #add(event) {
    const version = (this.events.findLast((e) => e.source === event.source)?.version ?? 0) + 1;
    this.events.push({ position: this.head + 1, ...event, version, recorded: new Date(0).toISOString() });
    return this.head;
  }

  // --- reading

  #intent(position, caller, response) {
    if (this.events[position - 1]?.source !== `_varve/intents/${caller}`) return this.#answer(response, { decided: false, lost: true });
    const verdict = this.events[this.#verdicts.get(position) - 1];
    return this.#answer(response, { decided: verdict !== undefined, verdict: verdict?.key === undefined ? undefined : verdict });
  }

  #source(source) {
    const events = this.events.filter((e) => e.source === source);
    const kept = events.findIndex((e) => e.type !== '_varve/Missing');
    return { source, version: events.length, expiredUpToVersion: (kept < 0 ? events.length : kept) || undefined };
  }

  #sources({ prefix, after = '', expiredFrom }, response) {
    const expired = this.events.filter((e) => e.type === '_varve/Missing' && e.position >= Number(expiredFrom));
    const names = [...new Set(expired.map((e) => e.source))].filter((name) => name.startsWith(prefix) && name > after).sort();
    const page = names.slice(0, this.pageEvents);
    return this.#answer(response, { sources: page.map((name) => this.#source(name)), more: page.length < names.length, next: page.at(-1) });
  }

  #page({ source, prefix = '', keyPrefix = '', after = '0', limit = '256', missing }, response) {
    const max = Math.min(Number(limit), this.pageEvents);
    const matching = this.events.filter((e) => e.position > Number(after) && (source === undefined ? e.source.startsWith(prefix) : e.source === source) && hasKey(e, keyPrefix));
    const events = matching.slice(0, max);
    if (!missing && events.some((e) => e.type === '_varve/Missing')) return this.#problem(response, 410, 'EVENTS_MISSING', 'events have expired');
    const more = matching.length > max;
    return this.#answer(response, { head: this.head, events, next: more ? events.at(-1).position : Math.max(this.head, Number(after)), more });
  }

  #latest({ source, under, prefix = '', afterSource = source, afterKey, asOf = String(this.head), limit = '256' }, response) {
    const byKey = new Map();
    for (const event of this.events) {
      const key = event.key ?? this.#goneKeys.get(event.position);
      if (!(under === undefined ? event.source === source : event.source.startsWith(under)) || !key?.startsWith(prefix) || event.position > Number(asOf)) continue;
      if (event.tombstone || event.key === undefined) byKey.delete(`${event.source}\0${key}`);
      else byKey.set(`${event.source}\0${key}`, event);
    }
    const keys = [...byKey.keys()].sort().filter((key) => afterKey === undefined || key > `${afterSource}\0${afterKey}`);
    const events = keys.slice(0, Math.min(Number(limit), this.pageEvents)).map((key) => byKey.get(key));
    return this.#answer(response, {
      source, asOf: Number(asOf), events, more: events.length < keys.length, lastSource: under && events.at(-1)?.source, lastKey: events.at(-1)?.key,
    });
  }

  // --- streams

  #stream(query, caller, login, response) {
    const after = query.get('after') === 'head' ? this.head : Number(query.get('after') ?? 0);
    response.writeHead(200, { 'content-type': 'text/event-stream; charset=utf-8', 'varve-log-identity': this.logIdentity });
    const stream = { response, caller, login, query, sources: new Set(query.getAll('source')), after, caughtUp: false, openedAt: Date.now() };
    this.streams.add(stream);
    response.on('close', () => this.streams.delete(stream));
    this.#send(stream, `retry: 20\n\nevent: hello\ndata: ${JSON.stringify({ logIdentity: this.logIdentity, head: this.head })}\n\n`);
    if (after > this.head) {
      this.#send(stream, `event: reset\ndata: ${JSON.stringify({ logIdentity: this.logIdentity, reason: 'after is above the head' })}\n\n`);
      return response.end();
    }
    this.#feed(stream);
    this.#sendGrantsTag(stream);
    if (this.heartbeatMs > 0) {
      const timer = setInterval(() => this.#confirm(stream) || this.#send(stream, ': heartbeat\n\n'), this.heartbeatMs).unref();
      response.on('close', () => clearInterval(timer));
    }
  }

  #publish() {
    for (const stream of this.streams) this.#feed(stream);
  }

  #confirm(stream) {
    if (!stream.query.has('confirm') || this.isCutOff || stream.after < this.head) return false;
    this.#send(stream, `event: confirmed\nid: ${this.head}\ndata: ${json({ position: this.head, sinceOpenedMs: Date.now() - stream.openedAt })}\n\n`);
    return true;
  }

  /** Its cluster is back. */
  rejoin() {
    this.isCutOff = false;
    this.#publish();
  }

  #feed(stream) {
    if (this.isCutOff) return;
    let sent = false;
    for (const event of this.events.slice(stream.after)) {
      if (!isAskedFor(event, stream.query)) continue;
      if (event.type === '_varve/Missing') {
        this.#send(stream, 'event: problem\ndata: {"code":"EVENTS_MISSING","status":410,"detail":"events have expired"}\n\n');
        return stream.response.end();
      }
      this.#send(stream, frame(event, stream.query));
      sent = event.position === this.head;
    }
    if (!stream.caughtUp) this.#send(stream, `event: caught-up\nid: ${this.head}\ndata: {"position":${this.head}}\n\n`);
    else if (!sent && this.head > stream.after) {
      this.#send(stream, `event: checkpoint\nid: ${this.head}\ndata: {"position":${this.head}}\n\n`);
    }
    stream.after = this.head;
    if (!stream.caughtUp) this.#confirm(stream);
    stream.caughtUp = true;
  }

  #send(stream, text) {
    if (!stream.response.destroyed && !stream.response.writableEnded) stream.response.write(text);
  }

  // --- answers

  #answer(response, body) {
    response.writeHead(200, { 'content-type': 'application/json', 'varve-log-identity': this.logIdentity });
    response.end(json({ logIdentity: this.logIdentity, ...body }));
  }

  #problem(response, status, code, detail, more = {}) {
    response.writeHead(status, { 'content-type': 'application/problem+json' });
    response.end(JSON.stringify({ type: `urn:varve:problem:${code}`, title: code, status, detail, code, ...more }));
  }
}

const prefixLength = (items, holds) => (items.every(holds) ? items.length : items.findIndex((item) => !holds(item)));

const hasKey = (event, keyPrefix) => event.type.startsWith('_varve/') || (event.key ?? '').startsWith(keyPrefix);

function isAskedFor(event, query) {
  const [sources, prefixes, parts, keyPrefixes] = ['source', 'under', 'partOf', 'keyPrefix'].map((name) => query.getAll(name));
  const names = [...sources.filter((name) => name === event.source), ...prefixes.filter((name) => event.source.startsWith(name))];
  return sources.length + prefixes.length === 0 || names.some((name) => !parts.includes(name) || parts.some((part, i) => part === name && hasKey(event, keyPrefixes[i])));
}

function frame(event, query) {
  const omitted = 'data' in event ? 'data' : 'dataBase64';
  const isOwn = event.bufferId === query.get('ownBuffer') && event.clientSeq >= Number(query.get('ownFrom')) && json(event[omitted] ?? '').length >= 64;
  return `${isOwn ? 'event: own\n' : ''}id: ${event.position}\ndata: ${json(isOwn ? { ...event, omitted, [omitted]: undefined } : event)}\n\n`;
}

/** JSON that is answered as it stands. */
class JsonText {
  constructor(text) {
    this.text = text;
  }
}

function json(value) {
  const texts = [];
  const marked = JSON.stringify(value, (_, part) => (part instanceof JsonText ? `<text ${texts.push(part.text) - 1}>` : part));
  return texts.length === 0 ? marked : marked.replace(/"<text (\d+)>"/g, (_, i) => texts[i]);
}

/** Takes an answer that nobody gets. */
class Discarded {
  destroyed = false;
  headersSent = false;
  writeHead() {}
  write() {}
  end() {}
  on() {}
  destroy() {}
}

/** Waits until something holds; fails after a minute, saying what. */
export async function eventually(what, holds, ms = 60_000) {
  const end = Date.now() + ms;
  for (;;) {
    const result = await holds();
    if (result) return result;
    if (Date.now() > end) throw new Error(`not within ${ms} ms: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

/** A generator of numbers in [0, 1) that repeats with its seed (mulberry32). */
export function seeded(seed) {
  return () => {
    seed = (seed + 0x6d2b79f5) | 0;
    let t = Math.imul(seed ^ (seed >>> 15), 1 | seed);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  };
}

export const FAST = { backoffMinMs: 5, backoffMaxMs: 60, requestTimeoutMs: 20_000, watchdogMs: 30_000 };
