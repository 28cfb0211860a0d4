import { utf8Decoder } from '../encoding.js';
import { invalid, VarveError } from '../errors.js';
import { parseEvents } from '../events/numbers.js';
import { LIMITS } from '../limits.js';
import { deadline } from '../waiting.js';

/** What a gateway's answer says went wrong. */
function problemOf(status, text, headers) {
  let problem = {};
  if (/json/.test(headers.get('content-type') ?? '')) {
    try {
      problem = JSON.parse(text) ?? {};
    } catch {
      // Something in between answered: the status has to do.
    }
  }
  const retryAfter = Number(headers.get('retry-after'));
  return new VarveError(
    typeof problem.code === 'string' ? problem.code : 'HTTP_' + status,
    typeof problem.detail === 'string' ? problem.detail : `the answer was ${status}, without a problem that says why`,
    {
      status,
      field: problem.field,
      retryAfterMs: problem.retryAfterMs ?? (retryAfter > 0 ? retryAfter * 1000 : undefined),
      expectedSeq: problem.expectedSeq,
      clientSeq: problem.clientSeq,
      pointer: problem.pointer,
      rule: problem.rule,
      others: problem.others,
    },
  );
}

/** Whether another gateway may fare better: this one cannot be reached, or has no cluster behind it. */
const elsewhere = (error) => error.status === 0 || error.status === 502 || error.status === 503 || error.status === 504;

function query(parameters) {
  const parts = [];
  for (const [name, value] of Object.entries(parameters)) {
    for (const one of Array.isArray(value) ? value : [value]) {
      if (one !== undefined && one !== null) parts.push(`${name}=${encodeURIComponent(one)}`);
    }
  }
  return parts.length === 0 ? '' : '?' + parts.join('&');
}

/** Speaks HTTP with the first gateway that answers, with a token that is fresh. */
class Gateway {
  #bases;
  #log;
  #current = 0;
  #fetch;
  #identity;
  #timing;
  #cookie;
  #login;
  #token = null; // {value, endsAt} or {value: null} in open mode
  #fetchingToken = null;
  #renewable = null; // the newest token that came with a login: a newer login lets it last longer
  lastLogin; // what the application's function has last returned
  #closing = new AbortController();

  constructor({ bases, log, fetch, identity, timing, cookie, login }) {
    this.#login = login;
    this.#bases = bases;
    this.#log = log;
    this.#fetch = fetch;
    this.#identity = identity;
    this.#timing = timing;
    this.#cookie = cookie;
  }

  /** The answer's JSON. Fails with a VarveError; code NETWORK when no gateway could be reached. */
  async json(method, path, { parameters = {}, body, signal, timeoutMs = this.#timing.requestTimeoutMs }) {
    return this.#somewhere(signal, (base) =>
      this.#authorized(base, signal, async (token) => {
        const { status, headers, text } = await this.#exchange(base, method, path + query({ ...parameters, log: this.#log }), { token, body, signal, timeoutMs });
        if (status >= 200 && status < 300) {
          try {
            return parseEvents(text);
          } catch (cause) {
            throw new VarveError('NETWORK', `the answer of ${base}${path} is not JSON: ${cause.message}`, { cause });
          }
        }
        throw problemOf(status, text, headers);
      }),
    );
  }

  /** An open stream: its body. The caller watches it; `signal` ends it. */
  async stream(parameters, signal) {
    return this.#somewhere(signal, (base) =>
      this.#authorized(base, signal, async (token) => {
        const limit = deadline(this.#timing.requestTimeoutMs, signal);
        const headers = { accept: 'text/event-stream', ...(token === null ? {} : { authorization: `Bearer ${token}` }) };
        try {
          const response = await this.#send(base + '/v1/stream' + query({ ...parameters, log: this.#log }), { headers, signal: limit.signal, cache: 'no-store' });
          if (response.status !== 200) {
            throw problemOf(response.status, await readText(response), response.headers);
          }
          if (!/^text\/event-stream/.test(response.headers.get('content-type') ?? '') || response.body === null) {
            throw new VarveError('NETWORK', `${base}/v1/stream answered ${response.headers.get('content-type')} instead of a stream`);
          }
          limit.onlySignals();
          return response.body;
        } catch (error) {
          limit.done();
          throw this.#networkError(error, limit, base);
        }
      }),
    );
  }

  close() {
    this.#closing.abort();
  }

  /** The next attempt goes to the next gateway. */
  moveOn() {
    this.#current = (this.#current + 1) % this.#bases.length;
  }

  /** Gives the token back, so that nobody can use it any more. If nobody answers soon it ends by itself. */
  async signOut() {
    const token = (this.#token ?? this.#renewable)?.value;
    if (!token) return;
    const limit = deadline(LIMITS.askLogMs);
    try {
      await this.#exchange(this.#bases[this.#current], 'DELETE', '/v1/identity/token', {
        token, signal: limit.signal, timeoutMs: LIMITS.askLogMs, credentials: this.#cookie ? 'include' : undefined,
      });
    } catch {
      // As above.
    } finally {
      limit.done();
    }
  }

  /** The next request gets a new token first. */
  forgetToken() {
    this.#token = null;
    if (this.#renewable?.endsAt - Date.now() < 2 * LIMITS.tokenMarginMs) this.#renewable = null;
  }

  /** Shows the gateway the user's current login, so that the token and its stream go on. If that fails, they end. */
  renewToken() {
    this.#nextToken(this.#bases[this.#current]).catch(() => {});
  }

  /** Makes the next request use the user's current login, whose claims may grant more or less. */
  async useCurrentLogin(signal) {
    if (this.#token?.login && (await this.#loginToken(signal)) !== this.#token?.login) this.#token = null;
  }

  async #somewhere(signal, attempt) {
    for (let tries = 1; ; tries++) {
      const base = this.#bases[this.#current];
      try {
        return await attempt(base);
      } catch (error) {
        if (signal.aborted || !(error instanceof VarveError) || !elsewhere(error)) throw error;
        if (this.#bases[this.#current] === base) this.moveOn();
        if (tries >= this.#bases.length) throw error;
      }
    }
  }

  async #authorized(base, signal, attempt) {
    const token = await this.#freshToken(base);
    try {
      return await attempt(token.value);
    } catch (error) {
      if (error.code === 'PERMISSION_DENIED' && token.login) {
        await this.useCurrentLogin(signal);
        if (this.lastLogin === token.login) throw error;
      } else if (error.status !== 401) throw error;
      if (this.#token === token) this.#token = null;
      return attempt((await this.#freshToken(base)).value);
    }
  }

  async #freshToken(base) {
    if (this.#token !== null && Date.now() < this.#token.endsAt) return this.#token;
    return this.#nextToken(base);
  }

  #nextToken(base) {
    // Requests that start together share one, so it does not end with the signal of any of them.
    this.#fetchingToken ??= this.#fetchToken(base, this.#closing.signal).finally(() => (this.#fetchingToken = null));
    return this.#fetchingToken;
  }

  /** The application's token of its user, or null. A function that never answers must not hold up closing. */
  async #loginToken(signal) {
    if (this.#login === undefined) return null;
    const limit = deadline(this.#timing.requestTimeoutMs, signal);
    try {
      const late = new Promise((resolve, reject) => limit.signal.addEventListener('abort', () => reject(new Error('it did not answer in time'))));
      const token = await Promise.race([late, Promise.resolve().then(this.#login)]);
      if (typeof token !== 'string' || token === '') throw new Error('it returned no text');
      return (this.lastLogin = token);
    } catch (cause) {
      this.lastLogin = undefined;
      if (signal.aborted) throw new VarveError('ABORTED', 'the request was ended', { cause });
      if (cause?.code === 'OTHER_USER') throw cause;
      throw new VarveError('LOGIN_FAILED', `the function 'token' gave no token: ${cause?.message ?? cause}`, { cause });
    } finally {
      limit.done();
    }
  }

  async #fetchToken(base, signal) {
    const ask = async (method, path, body, token = null) => {
      const { status, headers, text } = await this.#exchange(base, method, path, {
        token, body: body && JSON.stringify(body), signal, timeoutMs: this.#timing.requestTimeoutMs,
        credentials: this.#cookie ? 'include' : undefined,
      });
      if (status !== 200) throw problemOf(status, text, headers);
      return JSON.parse(text);
    };
    const cookie = this.#cookie ? { cookie: true } : {};
    const before = this.#renewable;
    if (before !== null && Date.now() < before.endsAt) {
      try {
        const login = await this.#loginToken(signal);
        const { token } = await ask('POST', '/v1/identity/renew', { token: before.value, ...cookie }, login);
        return (this.#token = this.#renewable = { ...before, value: token, login });
      } catch (error) {
        if (!(error.status >= 400 && error.status < 500)) throw error;
      }
    }
    const askedAt = Date.now();
    const about = await ask('GET', '/v1/identity');
    if (about.mode === 'open') {
      // Asked again now and then, as the gateway may come back with keys.
      return (this.#token = { value: null, endsAt: askedAt + LIMITS.retryAfterMs });
    }
    const login = await this.#loginToken(signal);
    const publicKey = this.#identity.jwk;
    const { challenge, audience } = await ask('POST', '/v1/identity/challenge', { publicKey });
    const signature = await this.#identity.sign(`varve-identity-v1\n${audience}\n${challenge}`);
    const granted = await ask('POST', '/v1/identity/token', { publicKey, challenge, signature, ...cookie }, login);
    // By our own clock and the lifetime: the two sides' clocks need not agree.
    const lifetime = (about.tokenLifetimeSeconds ?? 900) * 1000;
    const margin = Math.min(LIMITS.tokenMarginMs, lifetime / 4);
    this.#token = { value: granted.token, login, endsAt: askedAt + lifetime - margin };
    if (login !== null) this.#renewable = this.#token;
    return this.#token;
  }

  async #exchange(base, method, path, { token, body, signal, timeoutMs, credentials }) {
    const limit = deadline(timeoutMs, signal);
    const headers = { accept: 'application/json' };
    if (body !== undefined) headers['content-type'] = 'application/json';
    if (token !== null) headers.authorization = `Bearer ${token}`;
    try {
      const response = await this.#send(base + path, {
        method, headers, body, signal: limit.signal, cache: 'no-store', ...(credentials && { credentials }),
      });
      // From here on only silence ends it, however long the answer is.
      const text = await readText(response, () => limit.extend(Math.min(timeoutMs, this.#timing.requestTimeoutMs)));
      return { status: response.status, headers: response.headers, text };
    } catch (error) {
      throw this.#networkError(error, limit, base);
    } finally {
      limit.done();
    }
  }

  #send(url, init) {
    const fetch = this.#fetch;
    return fetch(url, init);
  }

  #networkError(error, limit, base) {
    if (error instanceof VarveError) return error;
    const where = base === '' ? 'the gateway' : base;
    if (limit.timedOut()) return new VarveError('NETWORK', `${where} did not answer in time`, { cause: error });
    if (limit.signal.aborted) return new VarveError('ABORTED', 'the request was ended', { cause: error });
    const why = error?.cause?.code ?? error?.cause?.message ?? error?.message ?? error;
    return new VarveError('NETWORK', `${where} cannot be reached: ${why}`, { cause: error });
  }
}

/** A body as text, of a bounded size. */
async function readText(response, onProgress = () => {}) {
  if (response.body === null) return '';
  if (response.body?.getReader === undefined) throw invalid('fetch', "fetch must stream response bodies: in React Native, pass the fetch of 'expo/fetch'");
  const reader = response.body.getReader();
  const decoder = utf8Decoder();
  let text = '';
  let bytes = 0;
  for (;;) {
    onProgress();
    const { done, value } = await reader.read();
    if (done) return text + decoder.decode();
    bytes += value.length;
    if (bytes > LIMITS.answerBytes) {
      await reader.cancel();
      throw new VarveError('NETWORK', `an answer has more than ${LIMITS.answerBytes} bytes`);
    }
    text += decoder.decode(value, { stream: true });
  }
}

export { Gateway };
