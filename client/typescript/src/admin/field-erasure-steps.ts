import {
  type EraseFieldsRequest,
  type EraseFieldsResponse,
  type EraseRequest,
  EraseResponse,
} from '../generated/varve/v1/cluster_service.js';
import type { ErasedFields } from '../generated/varve/v1/event.js';
import { type ErasureReport, ErasureSteps } from './erasure-steps.js';

/** The result of a field erasure or its dry run. */
export interface FieldErasureReport extends ErasureReport {
  /** How many events were changed. Those that had none of the fields, or only nulls, do not count. */
  events: bigint;
  /** How many records of finished timers were erased whole, because they had such a field. */
  timerRecords: bigint;
  /** How many of the changed events had each field, by names such as `data/name`, `metadata/ip` and `tags/email`. */
  matches: ReadonlyMap<string, bigint>;
}

/**
 * Keeps the steps of one field erasure for each set of fields, and sums up their reports.
 *
 * @internal
 */
export class FieldErasureSteps {
  /** How many events were changed so far. */
  events = 0n;
  private readonly matches = new Map<string, bigint>();
  private readonly byFields = new Map<string, ErasureSteps>();

  constructor(
    private readonly template: Pick<EraseRequest, 'reason' | 'by' | 'dryRun'>,
    private readonly call: (request: EraseFieldsRequest) => Promise<EraseFieldsResponse>,
  ) {}

  /** Reports a missing right, format level or reason, or an invalid pointer or position, before anything is erased. */
  check(fields: ErasedFields, positions: readonly bigint[]): Promise<void> {
    return this.newSteps(fields, () => undefined).check(positions);
  }

  of(fields: ErasedFields): ErasureSteps {
    const names = [
      ...fields.data.map((pointer) => `data${pointer}`),
      ...fields.metadata.map((pointer) => `metadata${pointer}`),
      ...fields.tagNames.map((name) => `tags/${name}`),
    ];
    const count = ({ positions, matches }: Pick<EraseFieldsResponse, 'positions' | 'matches'>) => {
      this.events += BigInt(positions.length);
      for (const [index, name] of names.entries())
        this.matches.set(name, (this.matches.get(name) ?? 0n) + (matches[index] ?? 0n));
    };
    const key = JSON.stringify(names);
    if (!this.byFields.has(key)) {
      count({ positions: [], matches: [] });
      this.byFields.set(key, this.newSteps(fields, count));
    }
    return this.byFields.get(key) as ErasureSteps;
  }

  async flush(): Promise<void> {
    for (const steps of this.byFields.values()) await steps.flush();
  }

  report(): FieldErasureReport {
    const { events, matches } = this;
    const reports = [...this.byFields.values()].map((steps) => steps.report());
    const all = (names: 'blockedGroups' | 'relatedLogs') => [...new Set(reports.flatMap((one) => one[names]))].sort();
    return {
      // Only a selection by filter has `unindexable`, and it has one set of fields.
      ...reports[0],
      events,
      timerRecords: reports.reduce((sum, one) => sum + one.events, 0n) - events,
      matches,
      expired: reports.some(({ expired }) => expired !== 'none') ? 'unidentified' : 'none',
      blockedGroups: all('blockedGroups'),
      relatedLogs: all('relatedLogs'),
    };
  }

  /** @param planned gets the response to each dry run, which precedes each step */
  private newSteps(fields: ErasedFields, planned: (response: EraseFieldsResponse) => void): ErasureSteps {
    return new ErasureSteps(this.template, async (request) => {
      const response = await this.call({ ...request, fields });
      if (request.dryRun) planned(response);
      return response.summary ?? EraseResponse.create();
    });
  }
}
