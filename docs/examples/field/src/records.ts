// A record is a source with one key per field, so concurrent edits of different fields merge.
import type { SeenEvent } from 'varve-local';

export type Fields = ReadonlyMap<string, SeenEvent>;

export const newRecord = (project: string) => `${project}records/${Date.now()}-${crypto.randomUUID()}`;

export const setField = (source: string, key: string, data: unknown) => ({ source, type: 'FieldSet', key, data });

/** With tombstones alone, an edit from an offline device would bring the record back. */
export const deleteRecord = (source: string, fields: Fields) => [
  { source, type: 'RecordDeleted', key: 'deleted', data: true },
  ...[...fields.keys()].map((key) => ({ source, type: 'RecordDeleted', key, tombstone: true })),
];

export function moveRecord(source: string, fields: Fields, project: string) {
  const copy = newRecord(project);
  return [...[...fields].map(([key, { data }]) => setField(copy, key, data)), ...deleteRecord(source, fields)];
}
