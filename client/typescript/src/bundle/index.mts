// The entry point for bundlers.
import { removeRequire } from './require.mjs';

export * from '../index.js';

removeRequire();
