// @ts-check

const KEY_ALGORITHM = Object.freeze({ name: 'ECDSA', namedCurve: 'P-256' });

const nodeProcess = () => /** @type {any} */ (globalThis).process;

/**
 * Not an import, which bundlers would follow.
 * @param {string} name
 */
const nodeModule = (name) => nodeProcess().getBuiltinModule(name);

const inNode = () => typeof nodeProcess()?.versions?.node === 'string' && globalThis.document === undefined;

/** A random UUID, version 4. It must be unique, not secret, so a runtime without Web Crypto will do. */
function uuid() {
  const b =
    globalThis.crypto?.getRandomValues?.(new Uint8Array(16)) ??
    Uint8Array.from({ length: 16 }, () => Math.random() * 256);
  b[6] = (b[6] & 0x0f) | 0x40;
  b[8] = (b[8] & 0x3f) | 0x80;
  const hex = Array.from(b, (v) => v.toString(16).padStart(2, '0')).join('');
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

export { KEY_ALGORITHM, nodeModule, inNode, uuid };
