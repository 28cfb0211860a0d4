import type { RecordedEvent } from '../events.js';
import type { Read, ReadOptions } from '../read/read.js';

export const MAX_BATCH = 500;

/**
 * A log as a runner knows it, which the client's handle may not.
 *
 * @internal
 */
export interface ProjectedLog {
  readonly name: string;
  readonly identity: string;
  read(options: ReadOptions): Read;
}

/**
 * The selected events after one position, and up to another.
 *
 * @internal
 */
export interface Batch {
  readonly log: ProjectedLog;
  readonly events: readonly RecordedEvent[];
  readonly after: bigint;
  readonly to: bigint;
}
