import type { Metadata } from '@grpc/grpc-js';
import { invalid, list, text } from '../checks.js';
import { clock } from '../clock.js';

/** Bounds what a confused cluster can make the client remember. */
const MAX_ADDRESSES = 64;
/** For so long a node that failed is not preferred just because others name it the leader. */
const AVOID_MS = 30_000;

function isAddress(address: string): boolean {
  const port = Number(/^(?:[\w.-]+|\[[\da-f:.]+\]):(\d+)$/i.exec(address)?.[1]);
  return port >= 1 && port <= 65_535;
}

export function header(headers: Metadata, name: string): string {
  return headers.get(name).join(',');
}

/** The addresses of the nodes, which of them is in use, and which is said to lead. */
export class Nodes {
  leader: string | undefined;
  private readonly targets: string[];
  /** The one in use first. */
  private addresses: string[];
  private membersVersion = -1;
  private readonly failedAt = new Map<string, number>();
  /** Whether each node lags, according to its last response. */
  private readonly lagging = new Map<string, boolean>();

  constructor(
    targets: string | readonly string[],
    private readonly learnAddresses: boolean,
  ) {
    this.targets = list('targets', typeof targets === 'string' ? targets.split(',') : targets, (field, target) => {
      const address = text(field, target).trim();
      if (!isAddress(address))
        throw invalid(field, `must be HOST:PORT with a port from 1 to 65535, but is "${address}"`);
      return address;
    });
    if (this.targets.length === 0) throw invalid('targets', 'must name at least 1 node');
    // Many clients with the same targets should not all read from the first.
    const first = Math.floor(Math.random() * this.targets.length);
    this.addresses = [...new Set([...this.targets.slice(first), ...this.targets])];
  }

  all(): readonly string[] {
    return this.addresses;
  }

  any(): string {
    return this.addresses[0] as string;
  }

  leaderOrAny(): string {
    return this.leader !== undefined && !this.failedRecently(this.leader) ? this.leader : this.any();
  }

  /** Names a node for an error message, with the others that the client tries. */
  nameOf(address: string): string {
    return this.addresses.length > 1 ? `${address} (of ${[...this.addresses].sort().join(', ')})` : address;
  }

  /** Turns to the next node, but to a lagging one only if all others have failed recently. */
  failed(address: string): void {
    if (address === this.leader) this.leader = undefined;
    if (!this.addresses.includes(address)) return;
    const inUse = address === this.any();
    this.addresses = [...this.addresses.filter((other) => other !== address), address];
    this.failedAt.set(address, clock.now());
    const next = this.addresses.find((other) => !this.isLagging(other) && !this.failedRecently(other));
    if (inUse && next) this.use(next);
  }

  /** Records whether a response's headers or trailers say that its node lags. */
  learnLag(address: string, headers: Metadata): void {
    const reported = header(headers, 'varve-lagging');
    if (reported) this.lagging.set(address, reported === 'true');
  }

  isLagging(address: string): boolean {
    return this.lagging.get(address) === true;
  }

  /** Whether a node has said that it does not lag. */
  isUpToDate(address: string): boolean {
    return this.lagging.get(address) === false;
  }

  /** Replaces the node in use if it lags. */
  replaceIfLagging(replacement: string): void {
    if (this.isLagging(this.any())) this.use(replacement);
  }

  /** Learns from an answer's headers or trailers, and returns the leader that they name. */
  learn(headers: Metadata): string | undefined {
    if (!this.learnAddresses) return undefined;
    this.learnMembers(header(headers, 'varve-members'));
    const leader = header(headers, 'varve-leader');
    if (!isAddress(leader)) return undefined;
    if (!this.addresses.includes(leader) && this.addresses.length < MAX_ADDRESSES) this.addresses.push(leader);
    this.leader = leader;
    return leader;
  }

  private use(address: string): void {
    this.addresses = [...new Set([address, ...this.addresses])];
  }

  private failedRecently(address: string): boolean {
    return clock.now() - (this.failedAt.get(address) ?? -Infinity) <= AVOID_MS;
  }

  /** Only the newest list counts: a node that was cut off tells of an older one. */
  private learnMembers(told: string): void {
    const [version, named] = told.split(' ');
    if (!named || !(Number(version) > this.membersVersion)) return;
    this.membersVersion = Number(version);
    const members = new Set([...this.targets, ...named.split(',').filter(isAddress).slice(0, MAX_ADDRESSES)]);
    this.addresses = [...new Set([...this.addresses.filter((address) => members.has(address)), ...members])];
    for (const known of [this.failedAt, this.lagging])
      for (const address of known.keys()) if (!members.has(address)) known.delete(address);
  }
}
