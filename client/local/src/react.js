// @ts-check
// The entry `varve-local/react`. It is no part of varve-local.js; its types are in react.d.ts.
// @ts-ignore React is an optional peer, which this repository does not install
import { useEffect, useLayoutEffect, useMemo, useRef, useState, useSyncExternalStore } from 'react';
import { readablePrefixes, VarveError } from 'varve-local';

const INITIAL_STATUS = Object.freeze({
  state: 'syncing',
  pending: 0,
  rejected: 0,
  simulatedOffline: false,
  leader: false,
});
/** @type {readonly unknown[]} */
const NONE = Object.freeze([]);
const NO_GRANTS = Object.freeze({ state: undefined, error: undefined, ready: false });
const IS_READY = Symbol.for('varve.isReady');
const subscribeToNothing = () => () => {};

/** @typedef {(now: any, before: any, changed?: Set<string>) => any} Copy makes a state that stays as it is */

/** @type {Copy} */
const copySources = (now, before, changed) =>
  new Map(
    [...now].map(([source, keys]) => [source, (changed?.has(source) === false && before.get(source)) || new Map(keys)]),
  );

/**
 * Another tab can close the client at any time, and an exception in `subscribe` would unmount the application.
 * @param {() => any} open
 */
function unlessClosed(open) {
  try {
    return open();
  } catch (/** @type {any} */ error) {
    if (error.code !== 'CLOSED') throw error;
    return undefined;
  }
}

/**
 * A source or list as React's external store. It is open only while React is subscribed, so a render that is thrown
 * away leaves nothing open.
 * @param {() => any} open returns undefined if there is no `varve`
 * @param {any} initial
 * @param {Copy} copy
 */
function storeOf(open, initial, copy) {
  /** @type {any} */
  let view = null;
  /** @param {unknown[]} what */
  const append = async (...what) => {
    // A child's effect runs before its parent is subscribed, and a callback may run after the end.
    const used = view ?? open();
    if (used === undefined) throw new VarveError('CLOSED', 'cannot append: the hook was called without an open varve');
    const appended = used.append(...what);
    if (used !== view) used.close();
    return appended;
  };
  const first = {
    state: initial,
    ready: false,
    pending: 0,
    position: 0,
    caughtUp: false,
    loaded: 0,
    error: undefined,
    synced: false,
    confirmed: false,
    syncedAt: undefined,
    append,
  };
  /** @type {(opened: any, state: unknown, ready: boolean) => typeof first} */
  const shown = (opened, state, ready) => ({
    state,
    ready,
    pending: opened.pending,
    position: opened.position,
    caughtUp: opened.caughtUp,
    loaded: opened.loaded,
    error: opened.error,
    synced: opened.synced,
    confirmed: opened.confirmed,
    // It advances without a change, and the component may render for another reason.
    get syncedAt() {
      return opened.syncedAt;
    },
    append,
  });
  /** What other views have in memory. A view that is closed at once reads and requests nothing. */
  const peek = () => {
    const opened = unlessClosed(open);
    const known = opened?.[IS_READY] ? shown(opened, copy(opened.state, initial), true) : first;
    opened?.close();
    return () => known;
  };
  /** @type {(() => typeof first) | undefined} copies the state when it is rendered, so that many appends in a row cost one copy */
  let snapshot;
  return {
    initial: () => first,
    snapshot: () => (snapshot ??= peek()),
    /** @param {() => void} tell */
    subscribe(tell) {
      const opened = (view = unlessClosed(open));
      if (opened === undefined) return subscribeToNothing();
      let [state, isReady] = [initial, opened[IS_READY] === true];
      const wasReady = snapshot?.().ready;
      /** @type {Set<string> | undefined} since the last copy; undefined: anything may have */
      let changed;
      const render = () => {
        if (changed?.size !== 0) state = copy(opened.state, state, changed);
        changed = new Set();
        return shown(opened, state, isReady);
      };
      /** @param {Set<string> | undefined} keys */
      const update = (keys) => {
        if (wasReady && !isReady) return;
        if (keys === undefined) changed = undefined;
        keys?.forEach((key) => changed?.add(key));
        /** @type {typeof first | undefined} */
        let rendered;
        snapshot = () => (rendered ??= render());
        tell();
      };
      opened.onChange((/** @type {any} */ change) => update(change.changed), { immediate: true });
      opened.ready.then(() => {
        isReady = true;
        if (view === opened) update(undefined);
      });
      return () => {
        opened.close();
        view = null;
      };
    },
  };
}

/**
 * Returns `initial` without a `varve`, on a server and during hydration, so that the server's HTML matches.
 * @param {any} varve
 * @param {{subscribe: Function, snapshot: Function, initial?: unknown}} store
 */
function useStore(varve, { subscribe, snapshot, initial }) {
  const getInitial = () => initial;
  return useSyncExternalStore(varve ? subscribe : subscribeToNothing, varve ? snapshot : getInitial, getInitial);
}

/** React 18 warns of a layout effect on a server. */
const useLayoutEffectInBrowser = globalThis.window === undefined ? useEffect : useLayoutEffect;

/** A value that differs in this many renders in a row is not memoized. */
const MAX_MISSES = 6;

/** @type {Set<string>} the text of the reducers that have been warned of */
const warned = new Set();

/**
 * Follows objects and functions that are the same in two renders in a row, as those of `useMemo` do. Others
 * are new in each render, so following them would never end.
 * @type {(values: unknown[], reduce: unknown) => unknown[]} the result changes its identity only with its values
 */
function useFollowed(values, reduce) {
  const last = useRef({ values, followed: values, misses: 0 });
  const [, renderAgain] = useState();
  const before = last.current;
  /** @param {unknown[]} others */
  const areSame = (others) => values.length === others.length && values.every((value, i) => value === others[i]);
  const followed = areSame(before.values) && !areSame(before.followed) ? values : before.followed;
  const misses = areSame(followed) ? 0 : before.misses + 1;
  useLayoutEffectInBrowser(() => {
    last.current = { values, followed, misses };
    // Before the page is painted, another render shows whether the new values stay.
    if (misses > 0 && misses < MAX_MISSES) renderAgain({});
    if (misses < MAX_MISSES || warned.has(String(reduce))) return;
    warned.add(String(reduce));
    console.warn(
      'varve-local: this reducer, or an object in its deps, is new in each render, so the hook keeps the first one. ' +
        'Pass the plain values that it uses after the options, as for useMemo, or [] if there are none:',
      reduce,
    );
  });
  return followed;
}

/**
 * @param {any} varve
 * @param {'source' | 'list'} kind
 * @param {string} name
 * @param {any} options
 * @param {readonly unknown[] | undefined} deps
 */
function useView(varve, kind, name, options, deps) {
  const { reduce, initial, keyPrefix, cacheAs } = options;
  const values = deps?.map((value) => (value instanceof Date ? +value : value)) ?? [];
  const objects = values.filter((value) => Object(value) === value);
  const plain = values
    .map((value) => (objects.includes(value) ? '' : ` ${typeof value}:${JSON.stringify(String(value))}`))
    .join('');
  const followed = useFollowed(deps ? objects : [reduce], reduce);
  const named = useMemo(() => followed, [varve, name, keyPrefix, cacheAs]);
  const store = () => {
    // The cached state of other values must not be continued, so only those that can be part of its name keep the cache.
    const isNameable = cacheAs !== undefined && followed === named && objects.length === 0;
    const open = () => varve?.[kind](name, { ...options, cacheAs: isNameable ? cacheAs + plain : undefined });
    if (kind === 'list') return storeOf(open, new Map(), reduce ? (now) => new Map(now) : copySources);
    return reduce ? storeOf(open, initial, (now) => now) : storeOf(open, new Map(), (now) => new Map(now));
  };
  return useStore(varve, useMemo(store, [varve, name, !reduce, keyPrefix, cacheAs, followed, plain]))();
}

/** @type {(varve: any, source: string, options?: object, deps?: readonly unknown[]) => unknown} */
export const useSource = (varve, source, options = {}, deps) => useView(varve, 'source', source, options, deps);

/** @type {(varve: any, prefix: string, options?: object, deps?: readonly unknown[]) => unknown} */
export const useList = (varve, prefix, options = {}, deps) => useView(varve, 'list', prefix, options, deps);

/** @param {any} varve */
export function useStatus(varve) {
  return useStore(varve, { subscribe: varve?.onStatus, snapshot: () => varve.status, initial: INITIAL_STATUS });
}

/**
 * @param {any} varve
 * @param {string | null | undefined} id
 */
export function useIntent(varve, id) {
  return useStore(varve, {
    subscribe: varve?.onIntents,
    snapshot: () => varve.intents().find((/** @type {{id: string}} */ intent) => intent.id === id),
  });
}

/** @param {any} varve */
export function useIntents(varve) {
  return useStore(varve, { subscribe: varve?.onIntents, snapshot: () => varve.intents(), initial: NONE });
}

/** @param {any} varve */
export function useRejected(varve) {
  return useStore(
    varve,
    useMemo(() => {
      /** @type {readonly any[]} */
      let last = NONE;
      const snapshot = () => {
        const now = varve.rejected();
        if (
          now.length !== last.length ||
          last.some(({ event, superseded }, i) => event !== now[i].event || superseded !== now[i].superseded)
        )
          last = now;
        return last;
      };
      return { subscribe: varve?.onStatus, snapshot, initial: NONE };
    }, [varve]),
  );
}

/** @param {any} varve */
export function useGrants(varve) {
  return useStore(
    varve,
    useMemo(() => {
      /** @type {object | undefined} */
      let last;
      const peek = () => {
        const { state, error } = unlessClosed(varve.grants) ?? {};
        return (state ?? error) ? { state, error, ready: true } : NO_GRANTS;
      };
      /** @param {() => void} tell */
      const subscribe = (tell) => {
        const grants = unlessClosed(varve.grants);
        if (grants === undefined) return subscribeToNothing();
        const update = () => {
          last = { state: grants.state, error: grants.error, ready: true };
          tell();
        };
        grants.ready.then(update);
        return grants.onChange(update);
      };
      return { subscribe, snapshot: () => (last ??= peek()), initial: NO_GRANTS };
    }, [varve]),
  );
}

/**
 * @param {any} varve
 * @param {string} [under]
 */
export function usePrefixes(varve, under) {
  const { state } = useGrants(varve);
  return useMemo(() => readablePrefixes(state, under), [state, under]);
}
