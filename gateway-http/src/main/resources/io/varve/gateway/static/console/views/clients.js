// @ts-check
// The clients of the gateways and their grants, which an administrator changes here.
import { carryOut, confirmationDialog } from '../confirmation.js';
import { button, field, h, label, link, replace, time, toast } from '../dom.js';
import { table } from '../table.js';

const PAGE = 50;

/**
 * @typedef {object} Client
 * @property {string} clientId
 * @property {string} status
 * @property {string} registered
 * @property {string} [name]
 * @property {string} [user]
 * @property {{read: string[], append: string[], appendTypes?: string[], appendTags?: string[], logs?: string[]}} [grants]
 */

/** @param {string[] | undefined} prefixes */
const inWords = (prefixes) => label(prefixes === undefined ? 'the default' : prefixes.join(', ') || 'nothing');

/**
 * @param {Client} client
 * @param {(grants: object) => unknown} save
 */
function grantsForm(client, save) {
  const inputs = [client.grants?.read, client.grants?.append, client.grants?.appendTypes, client.grants?.appendTags, client.grants?.logs].map((prefixes) => h('textarea', { rows: '3', spellcheck: 'false' }, (prefixes ?? []).join('\n')));
  const hint = 'One prefix of sources a line; * for all.';
  return [!client.grants && h('p', {}, 'This client has the gateway’s default grants. Saving replaces them.'),
    field('May read', inputs[0], hint).element, field('May append to', inputs[1], hint).element,
    field('Event types', inputs[2], 'One per line; web.* matches by prefix. Write * for any, or none. Empty: the gateway’s list.').element,
    field('Tag names', inputs[3], 'One per line, such as room for room:3. Write * for any, or none. Empty: the gateway’s list.').element,
    field('In these logs', inputs[4], 'One per line; tenant- matches by prefix. Empty: the log default.').element, button('Save grants', () => {
    const [read, append, appendTypes, appendTags, logs] = inputs.map((input) => input.value.split('\n').filter(Boolean));
    return save({ read, append, ...(appendTypes.length > 0 && { appendTypes }), ...(appendTags.length > 0 && { appendTags }), ...(logs.length > 0 && { logs }) });
  })];
}

/**
 * A page of the clients that the query asks for. Records have no index by user: all are gone through.
 *
 * @param {import('../api.js').Api} api
 * @param {URLSearchParams} query
 * @param {AbortSignal} signal
 */
async function find(api, query, signal) {
  const user = query.get('user');
  // Client records are in the gateway's own log, whichever log is chosen.
  const ask = { log: '', source: '_varve/identity', prefix: `client/${query.get('id') ?? ''}`, limit: user ? 1000 : PAGE };
  /** @type {{key: string, data: Client}[]} */
  const found = [];
  let page = { events: found, more: true, lastKey: query.get('after'), logIdentity: '' };
  while (page.more && found.length < PAGE) {
    page = await api.get('latest', { ...ask, afterKey: page.lastKey }, { signal });
    found.push(...page.events.filter(({ data }) => !user || data.user?.includes(user)));
  }
  return { events: found.slice(0, PAGE), logIdentity: page.logIdentity };
}

/** @param {{api: import('../api.js').Api, query: URLSearchParams, signal: AbortSignal, fail: Function}} context */
export function show(context) {
  const { api, query, signal, fail } = context;
  const list = h('div', { class: 'card clients' });
  const editor = h('div', { class: 'editor', tabindex: '-1' });
  const problem = h('div');
  const dialog = confirmationDialog(context);

  const view = {
    /**
     * @param {'grant' | 'revoke'} what
     * @param {({clientId: string} | {user: string}) & {logIdentity: string}} whom
     * @param {object} [grants]
     */
    change: (what, whom, grants) => carryOut(context, problem, async () => {
      const card = editor.firstChild;
      await api.exchange('POST', `identity/${what}`, { query: whom, body: grants && JSON.stringify(grants) });
      toast(what === 'grant' ? 'The grants are saved.' : `The ${'user' in whom ? 'user' : 'client'} is revoked.`);
      card?.remove();
      await view.load();
    }),

    /**
     * @param {Client} client
     * @param {string} logIdentity
     */
    edit(client, logIdentity) {
      const { clientId, user, name } = client;
      const owner = user ?? name;
      const revokeClient = () => dialog.ask({
        question: 'Revoke this client?',
        details: h('p', {}, 'The client ', h('code', {}, label(clientId)), owner && [' (', label(owner), ')'], ' loses all access.'),
        button: 'Revoke',
      }, () => view.change('revoke', { clientId, logIdentity }));
      /** @param {string} user */
      const revokeUser = (user) => dialog.ask({
        question: 'Revoke this user?',
        details: h('p', {}, 'The user ', label(user), ' loses all access, on existing and new devices.'),
        button: 'Revoke',
      }, () => view.change('revoke', { user, logIdentity }));
      replace(editor, h('div', { class: 'card pad' }, h('p', {}, h('code', {}, label(clientId))),
        user ? h('p', {}, 'Its grants follow from its user’s login.') : grantsForm(client, (grants) => view.change('grant', { clientId, logIdentity }, grants)),
        ' ', button('Revoke this client', revokeClient),
        ' ', user && button('Revoke the user on all devices', () => revokeUser(user))));
      editor.focus();
    },

    /**
     * @param {Client} client
     * @param {string} logIdentity
     */
    row: (client, logIdentity) => [
      h('code', {}, label(client.clientId)), label(client.user ?? client.name ?? '–'),
      [inWords(client.grants?.read), client.grants?.logs && label(` in ${client.grants.logs.join(', ')}`)],
      [inWords(client.grants?.append), client.grants?.appendTypes && label(` (${client.grants.appendTypes.join(', ')})`),
        client.grants?.appendTags && label(` (tags: ${client.grants.appendTags.join(', ')})`)], time(client.registered),
      client.status === 'revoked' ? 'revoked' : button('Change', () => view.edit(client, logIdentity)),
    ],

    async load() {
      try {
        const { events, logIdentity } = await find(api, query, signal);
        const next = events.length === PAGE ? link('clients', { id: query.get('id'), user: query.get('user'), after: events.at(-1)?.key }) : null;
        replace(problem);
        replace(list, table(['Client', 'User or name', 'Reads', 'Appends to', 'Registered', 'Access'], events.map(({ data }) => view.row(data, logIdentity)), 'No such client is registered.'),
          next && h('p', { class: 'pad' }, h('a', { href: next }, 'Next page')));
      } catch (error) {
        if (!signal.aborted) replace(problem, fail(error, view.load));
      }
    },
  };

  const [id, user] = ['id', 'user'].map((name) => h('input', { type: 'search', value: query.get(name) ?? '', spellcheck: 'false' }));
  for (const input of [id, user]) input.addEventListener('change', () => location.assign(link('clients', { id: id.value.trim(), user: user.value.trim() })));
  view.load();
  return { title: 'Clients', element: h('div', { class: 'client-list' }, field('Id begins with', id).element, field('User contains', user).element, problem, editor, list, dialog.element) };
}
