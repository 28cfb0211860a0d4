// Writes and reads the field example's log for FieldExampleTest: field-data.mjs TARGET COMMAND ARGUMENT...
import { Share, VarveClient } from 'varve-client';

const [targets, command, ...args] = process.argv.slice(2);
const client = new VarveClient({ targets });

// The ids sort in the opposite order to the names.
const project = (site) => `projects/00000000-0000-4000-8000-000000000${999 - site}/`;
const setFields = (site, record, fields) =>
  Object.entries(fields).map(([key, json]) => ({ source: `${project(site)}records/${String(record).padStart(4, '0')}`, type: 'FieldSet', key, json }));

const commands = {
  async seed(sites, records) {
    for (let site = 1; site <= Number(sites); site++) {
      const events = [
        { source: `${project(site)}info`, type: 'ProjectCreated', key: 'name', json: { name: `Site ${site}` } },
        { source: `${project(site)}members`, type: 'MemberAdded', key: 'ada' },
        Share.readAndAppend({ user: 'ada' }, project(site)),
      ];
      for (let record = 1; record <= Number(records); record++) {
        events.push(...setFields(site, record, { title: `Record ${site}.${record}`, condition: 'Good', notes: '' }));
      }
      await client.append(events);
    }
  },

  edit: (site, record, notes, condition) => client.append(setFields(site, record, { notes, condition })),

  async notes() {
    const notes = [];
    for await (const event of client.read({})) {
      if (event.key === 'notes') notes.push(event.tombstone ? '(tombstone)' : event.json());
    }
    console.log(notes.filter(Boolean).join());
  },
};

await commands[command](...args);
await client.close();
