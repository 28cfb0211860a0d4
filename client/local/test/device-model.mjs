// What one device must show, computed from the log and from what its user did. It knows nothing of the library.

const keyOf = ({ source, key }) => `${source} ${key}`;
export const selects = ({ name, keyPrefix }, { source, key }) => source.startsWith(name) && key?.startsWith(keyPrefix);

export const lineOf = (event) => `${keyOf(event)}=${event.data.n ?? event.data}${event.rejected ? '!' : event.pending ? '?' : ''}`;

/** The lines of the newest event per key. */
export const linesOf = (events) => [...new Map(events.map((event) => [keyOf(event), event])).values()].filter(({ tombstone }) => !tombstone).map(lineOf).sort();

export class DeviceModel {
  /** The units that are pending or rejected, in order. */
  units = [];
  #known = new Map();
  /** The events in the state of the reducer of own/0. */
  reduced = [];
  /** All events of the kept history. */
  #history = [];

  get known() {
    return [...this.#known.values()];
  }

  append(unit) {
    this.units.push(unit.map((event) => ({ ...event, pending: true, rejected: false })));
  }

  get rejected() {
    return this.units.filter(([{ rejected }]) => rejected);
  }

  discard(unit) {
    this.units.splice(this.units.indexOf(unit), 1);
  }

  retry() {
    const all = this.units.flat();
    const isCurrent = (event) => !event.superseded && !all.slice(all.indexOf(event)).some((later) => later.pending && keyOf(later) === keyOf(event));
    for (const unit of this.rejected.filter((members) => members.some(isCurrent) === members.every(isCurrent))) {
      this.discard(unit);
      if (unit.every(isCurrent)) this.append(unit);
    }
  }

  /** Commits the pending units to the log, or rejects them. */
  push(log, isAllowed) {
    for (const unit of this.units.filter(([{ pending }]) => pending)) {
      if (!unit.every(isAllowed)) {
        for (const event of unit) Object.assign(event, { pending: false, rejected: true, head: log.length });
        continue;
      }
      this.discard(unit);
      for (const event of unit) {
        log.push({ ...event, pending: false, position: log.length + 1 });
        this.#learn(log.at(-1));
        if (event.source === 'own/0') this.reduced.push(log.at(-1));
      }
    }
  }

  /** Syncs these scopes, and forgets what it may not read. */
  pull(log, scopes, mayRead) {
    for (const [key, { source }] of this.#known) if (!mayRead(source)) this.#known.delete(key);
    this.#history = log.filter(({ source }) => mayRead(source));
    for (const scope of scopes.filter(({ name }) => mayRead(name))) {
      const events = log.filter((event) => selects(scope, event));
      if (scope.kind === 'reducer') this.reduced = events;
      for (const event of events) this.#learn(event, scope.kind !== 'reducer');
    }
  }

  #learn(event, isStored = true) {
    if (isStored) this.#known.set(keyOf(event), event);
    for (const own of this.rejected.flat()) own.superseded ||= keyOf(own) === keyOf(event) && event.position > own.head;
  }

  view(scope) {
    const own = this.units.flat().filter((event) => selects(scope, event) && !event.superseded);
    const all = [...this.#history.filter((event) => selects(scope, event)), ...own];
    if (scope.kind === 'kept' || scope.kind === 'totals') return all.map(lineOf).sort();
    if (scope.kind === 'throwing') return all.filter(({ key }) => key !== 'y').map(lineOf).sort();
    if (scope.kind === 'reducer') return [...this.reduced, ...own].map(lineOf).sort();
    return linesOf([...this.known.filter((event) => selects(scope, event)), ...own]);
  }
}
