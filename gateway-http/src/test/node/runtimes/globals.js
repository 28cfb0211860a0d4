// What React Native's Libraries/Core installs from JavaScript, as far as varve-local looks for it.
import { AbortController, AbortSignal } from 'abort-controller/dist/abort-controller';
import LibraryPromise from 'promise/setimmediate/es6-extensions';
import 'promise/setimmediate/finally';

Object.assign(globalThis, {
  AbortController,
  AbortSignal,
  Promise: LibraryPromise,
  window: globalThis,
  self: globalThis,
  navigator: { product: 'ReactNative' },
  // React Native's URL does not normalize, and older ones throw from most getters.
  URL: class {
    constructor(href) {
      this.href = href;
    }
  },
});
