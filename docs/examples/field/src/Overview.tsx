import type { SeenEvent, Varve } from 'varve-local';
import { useList } from 'varve-local/react';
import type { Names } from './records.ts';

const FEED_LENGTH = 5;

interface Activity {
  /** The conditions that were recorded. */
  inspections: number;
  newest: SeenEvent[];
}

/** Reduces one source. The list runs it for each record of all the user's projects. */
const ACTIVITY = {
  keyPrefix: 'condition',
  cacheAs: 'activity',
  initial: { inspections: 0, newest: [] } as Activity,
  reduce: (activity: Activity, event: SeenEvent): Activity =>
    event.tombstone || (event.metadata as Names | undefined)?.isCopy
      ? activity
      : { inspections: activity.inspections + 1, newest: [...activity.newest, event].slice(-FEED_LENGTH) },
};

const timeOf = ({ occurred, recorded }: SeenEvent) => new Date(occurred ?? recorded ?? 0);

export function Overview({ varve }: { varve: Varve }) {
  const { state, confirmed } = useList(varve, 'projects/', ACTIVITY);
  const records = [...state.values()];
  const total = records.reduce((sum, { inspections }) => sum + inspections, 0);
  const feed = records
    .flatMap(({ newest }) => newest)
    .sort((a, b) => +timeOf(b) - +timeOf(a))
    .slice(0, FEED_LENGTH);
  return (
    <footer className="hint">
      <b>Inspections in all projects: {confirmed ? total : '…'}</b>
      <ol className="feed">
        {feed.map((event) => {
          const { record, project } = (event.metadata ?? {}) as Partial<Names>;
          return (
            <li key={event.id ?? event.position}>
              {record} in {project}: {event.data as string} <time>{timeOf(event).toLocaleString()}</time>
            </li>
          );
        })}
      </ol>
    </footer>
  );
}
