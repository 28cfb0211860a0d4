// Bundled into a page: signs in, and follows a source with every client of server-sent events at once.
import { fetchEventSource } from '@microsoft/fetch-event-source';
import { EventSourcePolyfill } from 'event-source-polyfill';
import { EventSource as NpmEventSource } from 'eventsource';
import ReconnectingEventSource from 'reconnecting-eventsource';

const base64url = (bytes) =>
  btoa(String.fromCharCode(...new Uint8Array(bytes))).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');

async function post(path, body) {
  const answer = await fetch(path, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  return answer.json();
}

let pair = null;

/** Gets a token, and the cookie that goes with it. */
async function signIn() {
  pair ??= crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign']);
  const { privateKey, publicKey: key } = await pair;
  const { kty, crv, x, y } = await crypto.subtle.exportKey('jwk', key);
  const publicKey = { kty, crv, x, y };
  const { challenge, audience } = await post('/v1/identity/challenge', { publicKey });
  const text = new TextEncoder().encode(`varve-identity-v1\n${audience}\n${challenge}`);
  const signature = base64url(await crypto.subtle.sign({ name: 'ECDSA', hash: 'SHA-256' }, privateKey, text));
  await post('/v1/identity/token', { publicKey, challenge, signature, cookie: true });
}

let signingIn = null;

/** The token ends: the next one has to be there before the client comes back. */
function renew() {
  signingIn ??= signIn().finally(() => (signingIn = null));
}

const page = { got: {}, states: {}, heard: new Set(), signIn };
globalThis.page = page;

page.follow = (source) => {
  const address = `/v1/stream?source=${encodeURIComponent(source)}`;
  const hear = (name, events) => {
    page.got[name] = [];
    page.states[name] = () => events.readyState;
    events.onmessage = (event) => page.got[name].push(Number(event.lastEventId));
    events.addEventListener('reauthenticate', renew);
    for (const type of ['hello', 'caught-up', 'reconnect', 'reauthenticate', 'reset', 'problem']) {
      events.addEventListener(type, () => page.heard.add(type));
    }
  };
  hear('EventSource', new EventSource(address));
  hear('eventsource', new NpmEventSource(new URL(address, location.href)));
  hear('event-source-polyfill', new EventSourcePolyfill(address));
  hear('reconnecting-eventsource', new ReconnectingEventSource(address));

  const name = '@microsoft/fetch-event-source';
  page.got[name] = [];
  page.states[name] = () => 0;
  fetchEventSource(address, {
    openWhenHidden: true,
    onmessage({ id, event, data }) {
      if (event === 'reauthenticate') {
        page.heard.add(event);
        renew();
      } else if (event === '' && data !== '') page.got[name].push(Number(id));
    },
    onclose() {
      throw new Error('the stream ended');
    },
    onerror() {},
  });
};
