import { Client } from './client.js';
import { invalid } from './errors.js';
import { parseKeep } from './keep-option.js';
import { DEFAULT_TIMING, LIMITS, LOG_LIMITS } from './limits.js';
import { ClientKeys, webCrypto } from './login/identity.js';
import { checkSigner, signerKeys } from './login/signer.js';
import { Users } from './login/users.js';
import { indexedDbStore } from './store/indexed-db-store.js';
import { memoryStore } from './store/memory-store.js';
import { Places } from './store/places.js';
import { Gateway } from './sync/gateway.js';
import { publicVarve } from './varve.js';
import { deadline } from './waiting.js';

const OPTIONS = new Set(['gateway', 'log', 'name', 'store', 'fetch', 'signer', 'onError', 'overlay', 'cookie', 'timing', 'limits', 'onRejected', 'whenRejected', 'token', 'user', 'keep', 'maxSentBytes', 'stampEvents']);

const isName = (text) => typeof text === 'string' && text.length >= 1 && text.length <= 512;

function basesOf(gateway) {
  const bases = Array.isArray(gateway) ? gateway : [gateway];
  if (bases.length === 0) throw invalid('gateway', 'gateway must name at least one base URL');
  return bases.map((base) => {
    if (typeof base !== 'string') throw invalid('gateway', 'gateway must be a base URL such as https://varve.example, or a list of them');
    if (base === '') {
      if (globalThis.location === undefined) throw invalid('gateway', "gateway '' is the page's origin, and there is no page: give a base URL");
      return base;
    }
    if (!/^https?:\/\/[^/]/.test(base)) throw invalid('gateway', `gateway '${base}' must start with http:// or https://`);
    return base.replace(/\/+$/, '');
  });
}

/** Opens a buffer and starts to sync it. */
export async function openVarve(options = {}) {
  for (const option of Object.keys(options)) {
    if (!OPTIONS.has(option)) throw invalid(option, `openVarve has no option '${option}'; it has ${[...OPTIONS].join(', ')}`);
  }
  const { gateway = '', log, name: given = 'default', user, onError, onRejected, whenRejected = 'keep', overlay = true, cookie = false, token, maxSentBytes, signer, stampEvents = false } = options;
  if (typeof stampEvents !== 'boolean') throw invalid('stampEvents', 'stampEvents must be true or false');
  if (token !== undefined && typeof token !== 'function') throw invalid('token', "token must be a function that returns the user's current token");
  if (!isName(given)) throw invalid('name', 'name must be a text of 1 to 512 characters');
  if (user !== undefined && !isName(user)) throw invalid('user', "user must be the user's id, a text of 1 to 512 characters");
  if (log !== undefined && !(typeof log === 'string' && /^[\w.-]{1,128}$/.test(log))) throw invalid('log', 'log must be 1 to 128 characters of A-Za-z0-9._-');
  // What follows a name in those of databases and locks begins with ~ or :, so a name has neither.
  const escaped = given.replace(/[^\w.-]/g, (c) => `%${c.charCodeAt(0).toString(16).padStart(4, '0')}`) + (log === undefined ? '' : `~log=${log}`);
  if (onError !== undefined && typeof onError !== 'function') throw invalid('onError', 'onError must be a function');
  if (onRejected !== undefined && typeof onRejected !== 'function') throw invalid('onRejected', 'onRejected must be a function');
  if (!['keep', 'discard'].includes(whenRejected) && typeof whenRejected !== 'function') {
    throw invalid('whenRejected', "whenRejected must be 'keep', 'discard', or a function that returns one of them");
  }
  const bases = basesOf(gateway);
  const timing = { ...DEFAULT_TIMING };
  for (const [key, value] of Object.entries(options.timing ?? {})) {
    if (!(key in timing) || !(value > 0 && value < 2 ** 31)) throw invalid(`timing.${key}`, `timing has ${Object.keys(timing).join(', ')}, each in milliseconds`);
    timing[key] = value;
  }
  const limits = { ...LOG_LIMITS };
  for (const [key, value] of Object.entries(options.limits ?? {})) {
    if (!(key in limits) || !(Number.isSafeInteger(value) && value > 0)) throw invalid(`limits.${key}`, `limits has ${Object.keys(limits).join(', ')}, each from 1, as they are configured for the log`);
    limits[key] = value;
  }
  const keep = parseKeep(options.keep, limits);
  if (maxSentBytes !== undefined && !(typeof maxSentBytes === 'number' && maxSentBytes >= 0)) throw invalid('maxSentBytes', 'maxSentBytes must be a number of bytes, from 0');
  if (options.fetch && typeof options.fetch !== 'function') throw invalid('fetch', 'fetch must be a function');
  if (signer !== undefined) checkSigner(signer);
  const keysOf = (store) => (signer === undefined ? ClientKeys.of(store) : signerKeys(store, signer));
  try {
    // A signer does not help an insecure page, which also lacks the locks that tabs need.
    if (signer === undefined || globalThis.isSecureContext === false) webCrypto();
  } catch (insecure) {
    if (insecure.code !== 'INSECURE_CONTEXT') throw insecure;
    const store = memoryStore();
    await store.open();
    return publicVarve(await new Client({ store, timing, limits, onError, overlay, insecure }).start());
  }
  if (options.store === undefined && globalThis.indexedDB === undefined) {
    throw invalid('store', 'there is no IndexedDB here: give a store, fileStore(dir), sqliteStore(query) or memoryStore()');
  }
  const root = options.store ?? indexedDbStore(escaped);
  const fetch = options.fetch ?? ((url, init) => globalThis.fetch(url, init));
  const users = new Users(root, token, user);
  const store = await users.open(timing.requestTimeoutMs, async () => {
    const identity = await keysOf(root);
    return (await askOrigin(new Gateway({ bases, log, fetch, identity, timing, login: token }), identity.clientId)).code === 'CLIENT_UNKNOWN';
  });
  const name = escaped + users.suffix;
  try {
    const identity = await keysOf(store);
    const gatewayOf = () => new Gateway({ bases, log, fetch, identity, timing, cookie, login: token && (() => users.token()) });
    const places = new Places(store, bases.map((base) => new URL(base, globalThis.location?.href).href.replace(/\/+$/, '') + (log === undefined ? '' : `?log=${log}`)));
    const place = await places.open(async () => (await askOrigin(gatewayOf(), identity.clientId)).logIdentity ?? null);
    const common = { identity, timing, limits, onError, onRejected, whenRejected, overlay, places, maxSentBytes, stampEvents };
    const left = new Map(); // other places of the same log → what sends the events that they still hold
    const client = new Client({
      ...common, users, keep, store: place, name: name + places.suffix, gateway: gatewayOf(),
      onLog: async (known, logIdentity) => {
        for (const number of await places.confirm(place, known, logIdentity)) {
          if (!left.has(number)) left.set(number, await drainPlace(await places.other(number), { ...common, name, gateway: gatewayOf() }));
        }
      },
      onClose: async () => {
        for (const other of left.values()) await other.close();
        await places.close();
      },
      onSignOut: (discardUnsent) => users.signOut((own) => new Places(own, []).erase(discardUnsent)),
    });
    return publicVarve(await client.start());
  } catch (error) {
    await store.close();
    throw error;
  }
}

/** What the gateways answer a client, with their `logIdentity`; or the error, also when they do not answer soon. */
async function askOrigin(gateway, clientId) {
  const limit = deadline(LIMITS.askLogMs);
  limit.signal.addEventListener('abort', () => gateway.close());
  try {
    return await gateway.json('GET', '/v1/origin', { parameters: { bufferId: 'none', clientId }, signal: limit.signal });
  } catch (error) {
    return error;
  } finally {
    limit.done();
    gateway.close();
  }
}

/** Sends what another buffer still holds for the same log, under its own numbers, while this one is in use. */
async function drainPlace({ store, suffix }, { name, ...common }) {
  return new Client({ ...common, store, name: name + suffix, onLog: async () => {} }).start();
}
