// This package and gRPC are CommonJS, and require Node.js modules. In an ES module bundle, esbuild looks for a global.
import { createRequire } from 'node:module';

const global = globalThis as { require?: unknown };
const isMissing = !('require' in global);
if (isMissing) global.require = createRequire(process.execPath);

/** Other libraries take a global `require` for a sign of CommonJS. */
export function removeRequire(): void {
  if (isMissing) delete global.require;
}
