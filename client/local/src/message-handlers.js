// @ts-check
import { VarveError } from './errors.js';
import { Scope } from './events/scope.js';
import { inOwnTask } from './waiting.js';
/** @import { Users } from './login/users.js' */
/** @import { Parts } from './parts.js' */
/** @import { MessageHandlers } from './tabs/messages.js' */

/**
 * What a tab does with each message, and in which order.
 * @param {Parts} parts
 * @param {{users: Users | undefined, heardLeader: () => void, closeWith: (error: VarveError) => void}} lifecycle
 * @returns {MessageHandlers}
 */
function messageHandlers(parts, { users, heardLeader, closeWith }) {
  const { tab, reporter, connection, login, intents, outbox, appends, rejections, sent } = parts;
  const { writes, replica, grants, subscriptions, keep, feeds, retirement, sync, status, times } = parts;

  /** @type {<M extends {logIdentity: string | null}>(handle: (message: M) => void) => (message: M) => unknown} */
  const inThisLog = (handle) => (message) => message.logIdentity === connection.logIdentity && handle(message);

  const rebase = () => {
    replica.rebase();
    keep.rebase();
    times.clear();
    retirement.rebase();
    sync.stream?.forget();
    for (const subscription of subscriptions.all) subscription.rebase();
    feeds.update();
  };

  return {
    hi({ runs }) {
      // During a dialog, Firefox delivers messages, but stops timers and requests.
      if (runs) return void setTimeout(() => sync.answer());
      if (tab.leads) login.failed(tab.leader.error);
      sync.answer();
    },
    sync(message) {
      heardLeader();
      if (!tab.leads) sync.follow(message.sync);
    },
    who() {
      heardLeader();
      subscriptions.announce();
    },
    open: (message) => sync.opened(message),
    bye: (message) => sync.stream?.tabGone(message.tab),
    awake: ({ atMostEveryMs }) => tab.leads && connection.renew(atMostEveryMs),
    simulate: ({ on }) => connection.simulateOffline(on),
    retry() {
      status.report = appends.error = undefined;
      connection.retryAll();
      grants.invalidate();
    },
    report({ error }) {
      status.report = error;
      reporter.notify(new VarveError(error.code, error.detail, error));
      status.changed();
    },

    identity({ logIdentity }) {
      connection.logIdentity = logIdentity;
      connection.retryReads();
      sync.stream?.wake();
    },
    reset({ logIdentity }) {
      connection.logIdentity = logIdentity;
      grants.invalidate();
      outbox.reload();
      rebase();
    },
    rebase,
    doubt: (message) => tab.leads && sync.recheck(message.rebase),

    appended({ entries }) {
      outbox.appended(entries);
      // After the page has reacted: a transaction that is open during a dialog blocks the other tabs.
      if (tab.leads) inOwnTask(() => sync.push?.wake());
    },
    landed(push) {
      outbox.landed(push);
      if (!tab.leads && push.bufferId === outbox.bufferId) sent.forgetThrough(push.through);
    },
    rejected({ entry, seqs = [entry.seq] }) {
      outbox.update(entry.bufferId, seqs, 'pending', { state: 'rejected', problem: entry.problem });
      rejections.notify(entry);
    },
    discarded({ clientSeq, seqs = [clientSeq] }) {
      outbox.update(outbox.bufferId, seqs, 'rejected', { state: 'void' });
      sync.push?.wake();
    },
    marked: (message) => outbox.marked(message),
    reload: ({ unlanded }) => outbox.reload(unlanded),
    intents: ({ changes }) => intents.stored(changes),

    pulled: inThisLog((chunk) => {
      for (const subscription of subscriptions.of(chunk.sources)) subscription.receive(chunk);
      keep.streamed(chunk);
    }),
    confirmed: inThisLog(({ position, time }) => times.reached(position, time)),
    refused: ({ sources }) => subscriptions.catchUp(subscriptions.of(sources)),
    reconnected: () => subscriptions.all.forEach(({ expiry }) => expiry.checkNow()),
    stored: inThisLog((message) => replica.stored(message)),
    evicted: () => keep.restart([new Scope('', true)]),
    withdrawn({ scopes: ids, readable }) {
      const scopes = ids.map(Scope.of);
      writes.run(retirement.withdraw(readable));
      replica.withdraw(scopes, readable);
      keep.restart(scopes);
      feeds.withdraw(scopes, readable);
    },

    denied({ expires }) {
      if (expires !== undefined) login.takeOverIfNewer(expires);
      grants.invalidate();
    },
    claimed: () => users?.claimedElsewhere().catch(() => {}), // onOtherUser reports it
    'signed-out': () => closeWith(new VarveError('SIGNED_OUT', 'another tab signed out')),
  };
}

export { messageHandlers };
