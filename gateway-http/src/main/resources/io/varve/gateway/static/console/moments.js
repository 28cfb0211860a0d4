// Finds a position by time.

/** The moment a text names, in ms since 1970, or null. Without a zone it is this browser's. */
export function timeOf(text) {
  const parts = /^(\d{4}-\d{2}-\d{2})(?:[T ](\d{2}:\d{2}(?::\d{2}(?:\.\d+)?)?) ?(Z|[+-]\d{2}:\d{2})?)?$/.exec(text);
  if (!parts) return null;
  // A date alone would be taken for UTC's.
  const moment = Date.parse(`${parts[1]}T${parts[2] ?? '00:00'}${parts[3] ?? ''}`);
  return Number.isNaN(moment) ? null : moment;
}

/** The first position recorded at or after a time (ms since 1970); null if there is none yet. */
export async function positionAt(api, ms, signal) {
  const { events } = await api.get('events', { since: new Date(ms).toISOString(), limit: 1 }, { signal });
  return events[0]?.position ?? null;
}
