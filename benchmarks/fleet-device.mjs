// A device on the gateway's HTTP API. It uses node:http, since fetch would be the bottleneck.
import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { text } from 'node:stream/consumers';

const keepAlive = new Agent({ keepAlive: true, timeout: 30_000 });

/** About 140 bytes of JSON. */
export const payload = () => ({ inspection: randomUUID(), inspector: randomUUID(), reading: Math.random() });

/**
 * @param {string} url
 * @param {unknown} body
 * @param {Record<string, string>} [headers]
 * @returns {Promise<any>}
 */
export async function post(url, body, headers) {
  const json = { 'content-type': 'application/json', accept: 'application/json' };
  const sent = request(url, { method: 'POST', agent: keepAlive, headers: { ...json, ...headers } });
  const [response] = await once(sent.end(JSON.stringify(body)), 'response');
  const answer = await text(response);
  if (response.statusCode >= 300) throw new Error(`${url}: ${response.statusCode} ${answer}`);
  return JSON.parse(answer);
}

/**
 * Opens an event stream on a new connection.
 *
 * @param {string} url
 * @param {Record<string, string>} headers
 * @param {(message: string) => void} onMessage
 * @returns {Promise<import('node:http').IncomingMessage>} destroy it to disconnect
 */
export async function subscribe(url, headers, onMessage) {
  const sent = request(url, { agent: false, headers: { accept: 'text/event-stream', ...headers } });
  /** @type {import('node:http').IncomingMessage} */
  const response = (await once(sent.end(), 'response'))[0];
  if (response.statusCode !== 200) throw new Error(`${url}: ${response.statusCode} ${await text(response)}`);
  // A stream ends by being cut, which its 'close' event reports.
  sent.on('error', () => {});
  let partial = '';
  return response
    .setEncoding('utf8')
    .on('error', () => {})
    .on('data', (chunk) => {
      const messages = (partial + chunk).split('\n\n');
      partial = messages.pop() ?? '';
      messages.forEach(onMessage);
    });
}

/** @param {string} message */
export const hasPayload = (message) => message.includes('"reading"');

export class Device {
  #keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  #sequence = 0;

  /** @type {Record<string, string>} */
  headers = {};

  /** @param {string} gateway */
  async signIn(gateway) {
    const publicKey = this.#keys.publicKey.export({ format: 'jwk' });
    const { audience, challenge } = await post(`${gateway}/v1/identity/challenge`, { publicKey });
    const signed = Buffer.from(['varve-identity-v1', audience, challenge].join('\n'));
    const signature = sign('sha256', signed, { key: this.#keys.privateKey, dsaEncoding: 'ieee-p1363' });
    const body = { publicKey, challenge, signature: signature.toString('base64url') };
    this.headers = { authorization: `Bearer ${(await post(`${gateway}/v1/identity/token`, body)).token}` };
  }

  /**
   * Pushes one event. Calls must not overlap.
   *
   * @param {string} gateway
   * @param {string} source
   * @returns {Promise<{ head: number }>}
   */
  push(gateway, source) {
    const event = { clientSeq: ++this.#sequence, source, type: 'Inspected', key: 'reading', data: payload() };
    return post(`${gateway}/v1/push`, { bufferId: 'outbox', events: [event] }, this.headers);
  }
}
