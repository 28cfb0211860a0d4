// One instance of SqlProjectionsUnderFaultsTest's read model: node fault-projection.js TARGETS
import { eventType, VarveClient } from '../src/index.js';
import { addLine, intoLines } from './postgres.js';

const client = new VarveClient({ targets: process.argv[2] ?? '' });
const changes = { events: [eventType('Changed')], on: { Changed: addLine } };
await client.readModel('lines', { ...intoLines, ...changes, logPrefix: 'tenant-' }).run();
