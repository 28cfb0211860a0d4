// Opens the client of a stored sample. Runs in Node.js and in browsers.

// A buffer stores its gateway's address, but the port differs in each run. Requests to this address are redirected.
const GATEWAY = 'http://gateway.invalid';

export async function until(what, holds) {
  const deadline = Date.now() + 60_000;
  while (!holds()) {
    if (Date.now() > deadline) throw new Error(`timed out waiting for ${what}`);
    await new Promise((resolve) => { setTimeout(resolve, 5); });
  }
}

/** Requests fail unless `network.up`. With `network.failsAfterPush`, the network goes down before a push's response. */
export function connect({ openVarve, store, url }, network, options) {
  const send = async (address, init) => {
    if (!network.up) throw new TypeError('no network');
    const response = await fetch(String(address).replace(GATEWAY, url), init);
    if (!network.failsAfterPush || !String(address).includes('/v1/push')) return response;
    network.up = false;
    throw new TypeError('the response was lost');
  };
  return openVarve({ gateway: GATEWAY, store: store(), fetch: send, ...options });
}
