// @ts-check
import { ownEntry } from '../events/own-event.js';
import { codeHashOf } from '../events/reducer.js';
import { isUnder } from '../events/scope.js';
import { NOT_LOADED } from '../store/coverage.js';
import { inOwnTask } from '../waiting.js';
import { HeadStarts } from './head-starts.js';
import { OpenState } from './open-state.js';
/** @import { Expired } from '../events/own-types.js' */
/** @import { Scope } from '../events/scope.js' */
/** @import { FoldResult } from '../store/history-folds.js' */
/** @import { Change } from '../store/stored-replica.js' */

/**
 * A reducer's states over a kept history. They are always folded from the history's start, by the code of this page. A cached
 * state is stale: it only shows until that is done.
 */
class OpenHistory extends OpenState {
  isKept = true;
  #headStarts = this.reducer.cacheAs === undefined ? undefined : new HeadStarts(this);
  /** @type {Expired[]} since the last fold began, which may have read their events */
  #expired = [];

  /** @type {OpenState['read']} */
  async read(scope) {
    const { store, reporter, partsOf } = this.deps;
    const request = { part: this.scope, reducer: this.reducer, onError: reporter.notify, wants: () => true };
    const headStart = !this.hasRead && this.#headStarts && (await store.histories.headStart(request));
    if (headStart) return this.#loaded([headStart], () => this.#showHeadStart(headStart));

    await store.histories.headStartsRead;
    // The page shows a stale state first.
    if (this.isStale) await new Promise(inOwnTask);
    const [wasStale, parts] = [this.isStale, partsOf(this.scope)];
    this.#expired = [];
    /** @type {FoldResult[]} */
    const results = [];
    for (const part of parts) {
      const known = wasStale ? NOT_LOADED : this.positionOf(part);
      const result = await store.histories.fold({
        ...request,
        part,
        wants: (position) => position > known && this.readers.size > 0,
      });
      if (result) results.push(result);
    }
    if (results.length === 0 && parts.length > 0 && this.position < 0) return super.read(scope);
    return this.#loaded(results, () => (results.length > 0 || parts.length === 0) && this.#confirm(results, wasStale));
  }

  /** @type {(results: FoldResult[], install: () => unknown) => Awaited<ReturnType<OpenState['read']>>} */
  #loaded(results, install) {
    const sent = results.flatMap((result) => result.sent.map((entry) => ownEntry(this.deps.outbox, entry)));
    return { logIdentity: results[0]?.logIdentity ?? null, sent, install };
  }

  /**
   * What shows while the history is incomplete.
   * @param {string} cacheAs
   */
  async readStored(cacheAs) {
    const { scope, reducer } = this;
    const stored = (await this.deps.store.histories.keptState(scope, reducer)) ?? (await super.readStored(cacheAs));
    return [undefined, codeHashOf(reducer)].includes(stored.codeHash) ? stored : { ...stored, position: NOT_LOADED };
  }

  /** @param {FoldResult} headStart */
  #showHeadStart(headStart) {
    if (this.#headStarts) this.#headStarts.wasUsed = true;
    this.hasRead = this.wasStored = true;
    this.install([headStart], { isStale: true });
    this.reread();
  }

  /** @type {(results: FoldResult[], wasStale: boolean) => void} */
  #confirm(results, wasStale) {
    // What made it stale meanwhile has asked for another fold.
    if (this.isStale && !wasStale) return;
    const keepsOthers = !this.isStale;
    const loaded = results.filter(({ part, position }) => !keepsOthers || position > this.positionOf(part));
    if (loaded.length === 0 && keepsOthers) return;
    const replaced = this.install(loaded, { keepsOthers });
    this.#headStarts?.changed(this.scope.isList ? replaced : [this.scope.name], true);
    this.dropExpired(this.#expired.splice(0));
  }

  /** @type {OpenState['reread']} */
  reread(part, position) {
    super.reread(part, this.isStale ? undefined : position);
  }

  /** @param {Change} change */
  advance(change) {
    super.advance(change);
    this.#headStarts?.changed(
      change.events.map(({ source }) => source),
      false,
    );
  }

  reload() {
    this.isStale = true;
    this.reread();
  }

  /** @param {Expired[]} expired which have left the store */
  dropExpired(expired) {
    if (this.reading) this.#expired = this.#expired.concat(expired);
    if (this.hasAnyOf(expired)) this.reload();
  }

  /** Own events that are sent again would count twice beside the former states. */
  rebase() {
    this.withdraw([]);
  }

  /** @param {string[]} readable the prefixes that stay */
  withdraw(readable = []) {
    /** @param {string} name */
    const isVoid = (name) => !isUnder(readable, name);
    const folds = new Map([...this.folds].filter(([source]) => !isVoid(source)));
    const staying = this.coverage.scopes.filter(({ name }) => !isVoid(name));
    const loaded = staying.map((part) => ({ part, position: this.positionOf(part), folds: new Map() }));
    this.invalidate({ isVoid });
    this.install([...loaded, { part: this.scope, position: NOT_LOADED, folds }], {
      isStale: this.isStale && folds.size > 0,
    });
  }
}

export { OpenHistory };
