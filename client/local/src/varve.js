// @ts-check
import { invalid, VarveError } from './errors.js';
import { name } from './events/event-body.js';
import { Scope } from './events/scope.js';
/** @import { Client } from './client.js' */

// The objects that applications get. varve-local.d.ts documents them.

const VIEW_OPTIONS = ['reduce', 'initial', 'cacheAs', 'keyPrefix'];

/** @type {(method: string, options: any) => void} */
const checkOptions = (method, options) => {
  const unknown = Object.keys(options).find((option) => !VIEW_OPTIONS.includes(option));
  if (unknown !== undefined)
    throw invalid(unknown, `${method}() has no option '${unknown}'; it has ${VIEW_OPTIONS.join(', ')}`);
  if (options.reduce !== undefined && typeof options.reduce !== 'function')
    throw invalid('reduce', 'reduce must be a function (state, event) → state');
  if (options.reduce === undefined && (options.initial !== undefined || options.cacheAs !== undefined))
    throw invalid('initial', 'initial and cacheAs go with reduce: the default fold starts empty and is always cached');
};

/** @type {(client: Client, field: 'source' | 'prefix', given: string, options: any) => object} */
const openPublicView = (client, field, given, { keyPrefix = '', ...reducer }) => {
  const { views, appends } = client.parts;
  const { limits } = client.options;
  client.requireOpen();
  const scope = new Scope(
    name(given, field, limits),
    field === 'prefix',
    keyPrefix === '' ? '' : name(keyPrefix, 'keyPrefix', limits),
  );
  const view = views.open(scope, reducer.reduce && reducer);
  const { fold, overlay, freshness } = view;
  /** @type {(source: unknown, event: unknown) => Promise<unknown>} */
  const append = async (source, event) => {
    if (view.isClosed) throw new VarveError('CLOSED', `the ${scope.isList ? 'list' : 'source'} ${given} was closed`);
    if (typeof source !== 'string' || !scope.covers(source))
      throw invalid('source', `source must be a name that begins with '${given}'`);
    return appends.append(source, event);
  };
  return Object.freeze({
    [field]: given,
    get state() {
      return fold.state;
    },
    get pending() {
      return overlay.pending;
    },
    get pendingEvents() {
      return overlay.pendingEvents;
    },
    get position() {
      return freshness.current.position;
    },
    get caughtUp() {
      return freshness.current.caughtUp;
    },
    get loaded() {
      return freshness.current.loaded;
    },
    get error() {
      return freshness.current.error;
    },
    get synced() {
      return freshness.current.synced;
    },
    get confirmed() {
      return freshness.current.confirmed;
    },
    get syncedAt() {
      return freshness.syncedAt;
    },
    ready: view.ready,
    // For the hooks' first render.
    get [Symbol.for('varve.isReady')]() {
      return view.isReady;
    },
    append: scope.isList ? append : append.bind(null, given),
    onChange: view.onChange.bind(view),
    close: () => views.close(view),
  });
};

/** @param {Client} client */
function publicVarve(client) {
  const { status, outbox, connection, grants, intents, appends, rejections, tab } = client.parts;
  const { identity } = client.options;
  /** @type {(method: (argument: any) => unknown) => (argument: unknown) => Promise<unknown>} */
  const whenWritable = (method) => async (argument) => {
    client.requireWritable();
    return method(argument);
  };
  const publicGrants = Object.freeze({
    get state() {
      return grants.state;
    },
    get error() {
      return grants.error;
    },
    ready: grants.ready,
    onChange: grants.onChange.bind(grants),
  });
  return Object.freeze({
    clientId: outbox.clientId,
    publicKey: identity ? Object.freeze({ ...identity.jwk }) : null,
    get bufferId() {
      return outbox.bufferId;
    },
    get logIdentity() {
      return connection.logIdentity;
    },
    get status() {
      return status.current;
    },
    /** @type {(source: string, options?: any) => object} */
    source(source, options = {}) {
      checkOptions('source', options);
      return openPublicView(client, 'source', source, options);
    },
    /** @type {(prefix: string, options?: object) => object} */
    list(prefix, options = {}) {
      checkOptions('list', options);
      return openPublicView(client, 'prefix', prefix, options);
    },
    grants() {
      client.requireOpen();
      grants.follow();
      return publicGrants;
    },
    append: appends.appendUnit.bind(appends),
    intend: appends.intend.bind(appends),
    intents: () => intents.list(),
    onIntents: intents.listen.bind(intents),
    verdict: whenWritable((id) => intents.verdict(id)),
    forget: whenWritable((id) => intents.forget(id)),
    onStatus: status.listeners.add.bind(status.listeners),
    simulateOffline: (/** @type {unknown} */ on) => tab.publish({ t: 'simulate', on: on === true }),
    rejected: () => rejections.list(),
    discard: whenWritable((clientSeq) => rejections.discard(clientSeq)),
    retry: whenWritable((clientSeqs) => rejections.retry(clientSeqs)),
    drained: () => status.drained(),
    signOut: client.signOut.bind(client),
    close: () => client.close(),
  });
}

export { publicVarve };
