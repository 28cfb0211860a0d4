import { SourceView } from './source-view.js';

/** What users get: the parts of an object that are meant for them. */
function facade(target) {
  const names = target instanceof SourceView
    ? { read: [target.scope.isList ? 'prefix' : 'source', 'state', 'pending', 'pendingEvents', 'position', 'caughtUp', 'loaded', 'error', 'ready'], call: ['append', 'onChange', 'close'] }
    : {
        read: ['clientId', 'publicKey', 'bufferId', 'logIdentity', 'status'],
        call: ['source', 'list', 'intend', 'intents', 'onIntents', 'verdict', 'forget', 'onStatus', 'simulateOffline', 'rejected', 'discard', 'retry', 'drained', 'signOut', 'close'],
      };
  const shown = {};
  for (const key of names.read) Object.defineProperty(shown, key, { enumerable: true, get: () => target[key] });
  for (const key of names.call) shown[key] = (...args) => target[key](...args);
  return Object.freeze(shown);
}

export { facade };
