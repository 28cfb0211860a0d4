import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as nextTask } from 'node:timers/promises';
import { indexedDbStore } from '../target/varve-local.js';

const { Event, EventTarget } = globalThis;

/** An IndexedDB without data, whose transactions stay open until `commit()`. */
class FakeIndexedDb {
  active = new Set();
  committed = [];

  open() {
    return this.#request(this);
  }

  close() {}

  transaction() {
    const keys = [];
    const tx = {
      keys,
      objectStore: () => ({ get: (key) => this.#request(key === 'instance' ? 'one' : undefined), put: (_, key) => keys.push(key) }),
      abort: () => this.active.delete(tx) && tx.onabort(),
    };
    this.active.add(tx);
    return tx;
  }

  async commit() {
    await nextTask();
    for (const tx of this.active) {
      this.active.delete(tx);
      this.committed.push(...tx.keys);
      tx.oncomplete();
    }
  }

  #request(result) {
    const request = { result };
    Promise.resolve().then(() => request.onsuccess());
    return request;
  }
}

async function openPage({ hasFreezeEvent }) {
  const [page, db] = [new EventTarget(), new FakeIndexedDb()];
  const document = Object.assign(new EventTarget(), hasFreezeEvent ? { onfreeze: null } : {});
  Object.assign(globalThis, { document, indexedDB: db, addEventListener: page.addEventListener.bind(page) });
  const store = indexedDbStore();
  const opened = store.open();
  while (db.active.size === 0) await nextTask();
  await db.commit();
  await opened;
  db.committed = [];
  const fire = (type, persisted) => page.dispatchEvent(Object.assign(new Event(type), { persisted }));
  return { store, db, fire };
}

test('a page in the back/forward cache holds no transaction, and writes when it returns', async () => {
  const { store, db, fire } = await openPage({ hasFreezeEvent: false });

  for (let visit = 0; visit < 2; visit++) {
    const startedBefore = store.setPlaces(() => 'before');
    fire('pagehide', true);
    const startedAfter = store.setUsers(() => 'after');
    await nextTask();
    assert.equal(db.active.size, 0);

    fire('pageshow', true);
    await db.commit();
    assert.deepEqual(await Promise.all([startedBefore, startedAfter]), ['before', 'after']);
    assert.deepEqual(db.committed.splice(0).sort(), ['places', 'users']);
  }
});

for (const [name, hasFreezeEvent, persisted] of [
  ['the page is unloaded', false, false],
  ['a freeze event will follow', true, true],
]) {
  test(`pagehide does not delay a write if ${name}`, async () => {
    const { store, db, fire } = await openPage({ hasFreezeEvent });

    fire('pagehide', persisted);
    store.setPlaces(() => 'last');
    await db.commit();

    assert.deepEqual(db.committed, ['places']);
  });
}
