// The build makes the module, where the gateway serves it from. It is copied here while it is packed, and only then.
import { copyFileSync, existsSync, rmSync } from 'node:fs';

const served = new URL('../target/', import.meta.url);
const modules = new URL('../src/', import.meta.url);
for (const name of ['varve-local.js', 'varve-local.d.ts', 'react.js', 'react.d.ts', 'store-contract.js', 'store-contract.d.ts']) {
  const from = name === 'varve-local.js' ? served : modules;
  const copy = new URL(name, import.meta.url);
  if (process.argv.includes('--remove')) rmSync(copy, { force: true });
  else if (!existsSync(new URL(name, from))) throw new Error(`${name} is made by the build: mvn -B -pl gateway-http -am compile`);
  else copyFileSync(new URL(name, from), copy);
}
