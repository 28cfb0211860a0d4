// @ts-check
// The clients of the gateways and their grants, which an administrator changes here.
import { field, h, label, link, replace, time, toast } from '../dom.js';
import { table } from '../table.js';

const PAGE = 50;

/**
 * @typedef {object} Client
 * @property {string} clientId
 * @property {string} status
 * @property {string} registered
 * @property {string} [name]
 * @property {string} [user]
 * @property {{read: string[], append: string[]}} [grants]
 */

/** @param {string[] | undefined} prefixes */
const inWords = (prefixes) => label(prefixes === undefined ? 'the default' : prefixes.join(', ') || 'nothing');

/**
 * @param {string} text
 * @param {() => unknown} onclick
 */
const button = (text, onclick) => h('button', { type: 'button', class: 'button', onclick }, text);

/**
 * @param {Client} client
 * @param {(grants: object) => unknown} save
 */
function grantsForm(client, save) {
  const inputs = [client.grants?.read, client.grants?.append].map((prefixes) => h('textarea', { rows: '3', spellcheck: 'false' }, (prefixes ?? []).join('\n')));
  const hint = 'One prefix of sources a line; * for all.';
  return [field('May read', inputs[0], hint).element, field('May append to', inputs[1], hint).element, button('Save grants', () => {
    const [read, append] = inputs.map((input) => input.value.split('\n').filter(Boolean));
    return save({ read, append });
  })];
}

/** @param {{api: import('../api.js').Api, query: URLSearchParams, signal: AbortSignal, fail: Function}} context */
export function show({ api, query, signal, fail }) {
  const list = h('div', { class: 'card clients' });
  const editor = h('div', { class: 'editor', tabindex: '-1' });
  const problem = h('div');

  const view = {
    /**
     * @param {Client} client
     * @param {'grant' | 'revoke'} what
     * @param {object} [grants]
     */
    async change({ clientId }, what, grants) {
      try {
        await api.exchange('POST', `identity/${what}`, { query: { clientId }, body: grants && JSON.stringify(grants), signal });
        toast(what === 'grant' ? 'The grants are saved.' : 'The client is revoked.');
        replace(editor);
        await view.load();
      } catch (error) {
        if (!signal.aborted) replace(problem, h('div', { class: 'notice bad', role: 'alert' }, h('p', {}, /** @type {Error} */ (error).message)));
      }
    },

    /** @param {Client} client */
    edit(client) {
      replace(editor, h('div', { class: 'card pad' }, h('p', {}, h('code', {}, label(client.clientId))),
        client.user ? h('p', {}, 'Its grants follow from its user’s login.') : grantsForm(client, (grants) => view.change(client, 'grant', grants)),
        ' ', button('Revoke this client', () => view.change(client, 'revoke'))));
      editor.focus();
    },

    /** @param {{data: Client}} event */
    row: ({ data: client }) => [
      h('code', {}, label(client.clientId)), label(client.user ?? client.name ?? '–'),
      inWords(client.grants?.read), inWords(client.grants?.append), time(client.registered),
      client.status === 'revoked' ? 'revoked' : button('Change', () => view.edit(client)),
    ],

    async load() {
      try {
        const prefix = `client/${query.get('id') ?? ''}`;
        const { events } = await api.get('latest', { source: '_varve/identity', prefix, afterKey: query.get('after'), limit: PAGE }, { signal });
        const next = events.length === PAGE ? link('clients', { id: query.get('id'), after: events.at(-1).key }) : null;
        replace(problem);
        replace(list, table(['Client', 'User or name', 'Reads', 'Appends to', 'Registered', 'Access'], events.map(view.row), 'No such client is registered.'),
          next && h('p', { class: 'pad' }, h('a', { href: next }, 'Next page')));
      } catch (error) {
        if (!signal.aborted) replace(problem, fail(error, view.load));
      }
    },
  };

  const search = h('input', { type: 'search', value: query.get('id') ?? '', spellcheck: 'false' });
  search.addEventListener('change', () => location.assign(link('clients', { id: search.value.trim() })));
  view.load();
  return { title: 'Clients', element: h('div', { class: 'client-list' }, field('Id begins with', search).element, problem, editor, list) };
}
