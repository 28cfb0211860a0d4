const HORIZON_MS = 20;
const MAX_PREFETCH = 256;

/**
 * How many deliveries a consumer holds ready beyond those that it handles: as many as its handlers get through in
 * 20 ms. Quick handlers so never wait for the network, and slow ones hoard nothing that another consumer could take.
 */
export class Prefetch {
  private averageMs: number | undefined;

  constructor(private readonly concurrency: number) {}

  handled(millis: number): void {
    this.averageMs = this.averageMs === undefined ? millis : this.averageMs + (millis - this.averageMs) / 8;
  }

  reset(): void {
    this.averageMs = undefined;
  }

  get size(): number {
    if (this.averageMs === undefined) return 0;
    return Math.min(MAX_PREFETCH, Math.floor((this.concurrency * HORIZON_MS) / this.averageMs));
  }
}
