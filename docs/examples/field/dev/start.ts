// Runs a node, a gateway, the login provider, the service and Vite. If one of them stops, all do.
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { VarveClient } from 'varve-client';
import { preview } from 'vite';
import { deciders } from '../service.ts';
import { app, gateway, issuer, node, peer } from './addresses.ts';
import { provider } from './login.ts';

function startVarve(command: string, config: object) {
  const file = `.varve/${command}.yaml`;
  writeFileSync(file, JSON.stringify(config, null, 2));
  const env = { VARVE_JAVA_OPTS: '-Dvarve.log.level=WARN', ...process.env };
  const child = spawn('../../../varve', [command, '--config', file], { env, stdio: 'inherit' });
  child.on('exit', (code) => process.exit(code ?? 1));
  process.on('exit', () => child.kill());
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit());
mkdirSync('.varve', { recursive: true });

provider.listen(Number(issuer.port), issuer.hostname);
startVarve('node', {
  nodeId: 'field',
  dataDirectory: resolve('.varve/data'),
  members: [{ id: 'field', clientAddress: node.host, peerAddress: peer.host }],
});
startVarve('gateway', {
  listen: gateway.host,
  targets: node.host,
  allowedOrigins: app.origin,
  identity: {
    signingKeys: resolve('.varve/signing-keys.json'),
    createSigningKeys: true,
    // A login only allows intents. All access to projects comes from shares.
    shareable: 'projects/',
    issuers: [
      {
        issuer: issuer.origin,
        audience: 'varve',
        append: '_varve/intents/',
        appendTypes: [...Object.keys(deciders), 'FieldSet', 'RecordDeleted'].join(),
        appendTags: 'none',
      },
    ],
  },
});
while (!(await fetch(new URL('ready', gateway)).catch(() => undefined))?.ok) await setTimeout(200);

await preview();
console.log(`Open ${app.href}`);
await new VarveClient({ targets: node.host }).intents.decide('projects', deciders);
