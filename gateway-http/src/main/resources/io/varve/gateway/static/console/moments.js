// Finding a position by time: recorded times never run backwards, so halving finds the place in
// about 30 reads however long the log is.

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
  const { head } = await api.get('head', {}, { signal });
  let low = 1;
  let high = head + 1;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const event = await keptFrom(api, middle, signal);
    if (!event || Date.parse(event.recorded) >= ms) high = middle;
    else low = middle + 1;
  }
  return low > head ? null : ((await keptFrom(api, low, signal))?.position ?? null);
}

/** The event at a position or, if that has expired, the next one. */
async function keptFrom(api, position, signal) {
  const { events } = await api.get('events', { after: position - 1, limit: 2 }, { signal });
  return events.find((event) => event.type !== '_varve/Missing');
}
