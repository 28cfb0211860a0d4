import { GrantsView } from './grants.js';
import { SourceView } from './source-view.js';

/** What users get: the parts of an object that are meant for them. */
function facade(target) {
  const names = target instanceof SourceView
    ? { read: [target.scope.isList ? 'prefix' : 'source', 'state', 'pending', 'pendingEvents', 'position', 'caughtUp', 'loaded', 'error', 'ready'], call: ['append', 'onChange', 'close'] }
    : target instanceof GrantsView ? { read: ['state', 'error', 'ready'], call: ['onChange'] }
    : {
        read: ['clientId', 'publicKey', 'bufferId', 'logIdentity', 'status'],
        call: ['source', 'list', 'grants', 'intend', 'intents', 'onIntents', 'verdict', 'forget', 'onStatus', 'simulateOffline', 'rejected', 'discard', 'retry', 'drained', 'signOut', 'close'],
      };
  const shown = {};
  for (const key of names.read) Object.defineProperty(shown, key, { enumerable: true, get: () => target[key] });
  for (const key of names.call) shown[key] = (...args) => target[key](...args);
  return Object.freeze(shown);
}

export { facade };
