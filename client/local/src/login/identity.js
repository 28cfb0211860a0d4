import { base64url, UTF8 } from '../encoding.js';
import { VarveError } from '../errors.js';

const KEY_ALGORITHM = Object.freeze({ name: 'ECDSA', namedCurve: 'P-256' });
const SIGNATURE = Object.freeze({ name: 'ECDSA', hash: 'SHA-256' });

async function webCrypto() {
  if (globalThis.crypto?.subtle !== undefined) return globalThis.crypto;
  if (inNode()) return (await nodeModule('crypto')).webcrypto; // Node.js 18
  throw new VarveError(
    'INSECURE_CONTEXT',
    `${globalThis.location?.origin ?? 'this page'} is not a secure context, so the browser offers no key pair: ` +
      'serve the page over https, or from localhost',
  );
}

/** Named only when it runs: a bundler for browsers would look for it. */
const nodeModule = async (name) => (await import(/* webpackIgnore: true */ /* @vite-ignore */ `node:${name}`)).default;

const inNode = () => typeof globalThis.process?.versions?.node === 'string' && globalThis.document === undefined;

/** A P-256 key pair and the client id that derives from it. The private key stays where it is. */
export class ClientKeys {
  #crypto;
  #privateKey;

  constructor(crypto, jwk, privateKey, clientId) {
    this.#crypto = crypto;
    this.#privateKey = privateKey;
    this.jwk = jwk;
    this.clientId = clientId;
  }

  /** The store's key pair; made now if it has none. */
  static async of(store) {
    const crypto = await webCrypto();
    let keys = await store.loadKeys(crypto.subtle);
    if (keys === null) {
      const pair = await crypto.subtle.generateKey(KEY_ALGORITHM, store.extractableKeys, ['sign', 'verify']);
      const { kty, crv, x, y } = await crypto.subtle.exportKey('jwk', pair.publicKey);
      // Another tab may have been faster: then its keys are the ones.
      keys = await store.saveKeys({ jwk: { kty, crv, x, y }, privateKey: pair.privateKey }, crypto.subtle);
    }
    // RFC 7638: the required members in lexicographic order, without blanks.
    const { crv, kty, x, y } = keys.jwk;
    const digest = await crypto.subtle.digest('SHA-256', UTF8.encode(JSON.stringify({ crv, kty, x, y })));
    return new ClientKeys(crypto, { kty, crv, x, y }, keys.privateKey, base64url(new Uint8Array(digest)));
  }

  /** ES256 over the text, r and s, as base64url. */
  async sign(text) {
    return base64url(new Uint8Array(await this.#crypto.subtle.sign(SIGNATURE, this.#privateKey, UTF8.encode(text))));
  }
}

/** A random UUID, version 4. It must be unique, not secret, so a runtime without Web Crypto will do. */
function uuid() {
  const b = globalThis.crypto?.getRandomValues?.(new Uint8Array(16)) ?? Uint8Array.from({ length: 16 }, () => Math.random() * 256);
  b[6] = (b[6] & 0x0f) | 0x40;
  b[8] = (b[8] & 0x3f) | 0x80;
  const hex = Array.from(b, (v) => v.toString(16).padStart(2, '0')).join('');
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

export { KEY_ALGORITHM, webCrypto, nodeModule, inNode, uuid };
