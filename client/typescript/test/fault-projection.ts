// One instance of SqlProjectionsUnderFaultsTest's projection: node fault-projection.js TARGETS
import { VarveClient } from '../src/index.js';
import { intoLines } from './postgres.js';

const client = new VarveClient({ targets: process.argv[2] ?? '' });
await client.projection('lines', { ...intoLines, logPrefix: 'tenant-' }).run();
