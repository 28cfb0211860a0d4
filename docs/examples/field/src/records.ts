// A record is a source with one key per field, so concurrent edits of different fields merge.
export interface ProjectInfo {
  prefix: string;
  name: string;
}

export interface Inspection {
  project: ProjectInfo;
  source: string;
  fields: Partial<Record<string, string>>;
}

/** Each event's metadata. A device that loses access deletes the project, but must still describe rejected edits. */
export interface Names {
  project: string;
  record: string;
  /** The event only repeats a value of a record that has moved. */
  isCopy?: boolean;
}

function event({ project, source, fields }: Inspection, type: string, key: string) {
  const metadata: Names = { project: project.name, record: fields.title ?? '' };
  return { source, type, key, metadata };
}

export const setField = (record: Inspection, key: string, data: unknown) => ({
  ...event(record, 'FieldSet', key),
  data,
});

export function createRecord(project: ProjectInfo, fields: Inspection['fields']) {
  const source = `${project.prefix}records/${Date.now()}-${crypto.randomUUID()}`;
  return Object.entries(fields).map(([key, data]) => setField({ project, source, fields }, key, data));
}

/** With tombstones alone, an edit from an offline device would bring the record back. */
export const deleteRecord = (record: Inspection) => [
  { ...event(record, 'RecordDeleted', 'deleted'), data: true },
  ...Object.keys(record.fields).map((key) => ({ ...event(record, 'RecordDeleted', key), tombstone: true })),
];

/** The copy gets a new id. With the old one, the `deleted` key would hide a record that moves back. */
export const moveRecord = (record: Inspection, to: ProjectInfo) => [
  ...createRecord(to, record.fields).map((copy) => ({ ...copy, metadata: { ...copy.metadata, isCopy: true } })),
  ...deleteRecord(record),
];
