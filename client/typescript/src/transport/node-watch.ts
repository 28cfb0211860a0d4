import { clock } from '../clock.js';
import type { VarveError } from '../errors.js';
import type { Nodes } from './nodes.js';

const POLL_MS = 3_000;
/** A probe's timeout, and the minimum interval between checks of one node. */
export const PROBE_MS = 2_000;

/**
 * Moves reads from a lagging node to one that is up to date. If there is none, they stay.
 *
 * Every response says whether its node lags. An open stream gets no further headers, so its node is polled.
 */
export class NodeWatch {
  /** How to cancel each open stream, and its node. */
  private readonly streams = new Map<() => void, string>();
  private readonly justChecked = new Set<string>();
  private poller: NodeJS.Timeout | undefined;

  /**
   * @param probe calls a node for its response headers. Resolves with the error, if any
   * @param failed reports a probe's error
   */
  constructor(
    private readonly nodes: Nodes,
    private readonly probe: (address: string) => Promise<VarveError | undefined>,
    private readonly failed: (address: string, error: VarveError) => void,
  ) {}

  /** Polls a stream's node, and cancels the stream once it should resume elsewhere. Returns how to stop. */
  add(address: string, cancel: () => void): () => void {
    this.streams.set(cancel, address);
    this.poller ??= clock.setInterval(() => this.poll(), POLL_MS).unref();
    return () => this.streams.delete(cancel);
  }

  /** Probes a node, unless it just was. Fails over if it is silent, and leaves it if it lags. */
  check(address: string): void {
    if (this.justChecked.has(address) || this.nodes.all().length < 2) return;
    this.justChecked.add(address);
    clock.setTimeout(() => this.justChecked.delete(address), PROBE_MS).unref();
    // Rejects if no node is up to date, or if the client closes.
    this.leaveIfLagging(address).catch(() => undefined);
  }

  private poll(): void {
    for (const address of this.streams.values()) this.check(address);
    if (this.streams.size > 0) return;
    clock.clearInterval(this.poller);
    this.poller = undefined;
  }

  private async leaveIfLagging(address: string): Promise<void> {
    const error = await this.probe(address);
    if (error) this.failed(address, error);
    if (error || !this.nodes.isLagging(address)) return;
    const others = this.nodes.all().filter((other) => other !== address);
    this.nodes.replaceIfLagging(await Promise.any(others.map((other) => this.requireUpToDate(other))));
    for (const [cancel, at] of this.streams) if (at === address) cancel();
  }

  private async requireUpToDate(address: string): Promise<string> {
    if ((await this.probe(address)) || !this.nodes.isUpToDate(address)) throw new Error(`${address} may be lagging`);
    return address;
  }
}
