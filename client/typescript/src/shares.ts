import { atMostOne, invalid, text } from './checks.js';
import { type NewEvent, SHARE } from './events.js';
import * as pb from './generated/varve/v1/event.js';
import type { CheckShareResponse } from './generated/varve/v1/log_service.js';

/** A user, including the issuer's `userPrefix`, or one client. */
export type ShareHolder = { user: string; client?: undefined } | { client: string; user?: undefined };

/** A user, a client, or a client and its user, such as an `Intent`. */
export type Caller = ShareHolder | { user: string | undefined; client: string };

export type ShareAccess = 'none' | 'read' | 'readAndAppend';

/** Access to a source prefix through gateways. It is identified by its log, holder and prefix; the newest one counts. */
export interface Share {
  readonly holder: ShareHolder;
  readonly prefix: string;
  readonly access: ShareAccess;
}

/** What a caller's shares allow for a source. */
export interface ShareCheck {
  /** The highest access of the shares that cover it; `'none'` for a revoked user or client. */
  readonly access: ShareAccess;
  /** Add these to an append that relies on the answer. They fail once any share of the caller has changed. */
  readonly conditions: readonly { source: string; version: bigint }[];
}

/** Without a source, a copy that has lost the share is rejected. */
function entry(holder: ShareHolder, prefix: string, access: pb.ShareAccess): NewEvent {
  const share = { holder: toHolder(holder), prefix: text('prefix', prefix), access };
  return Object.assign({ source: '', type: '' }, { [SHARE]: share });
}

/**
 * Makes entries that give or withdraw shares. Append them, or return them from a decider, among the events. A prefix
 * ends in a separator, such as `/`. Needs format level 7 and, with access tokens, the right `share`.
 */
export const Share = {
  read(holder: ShareHolder, prefix: string): NewEvent {
    return entry(holder, prefix, pb.ShareAccess.SHARE_ACCESS_READ);
  },
  readAndAppend(holder: ShareHolder, prefix: string): NewEvent {
    return entry(holder, prefix, pb.ShareAccess.SHARE_ACCESS_READ_AND_APPEND);
  },
  /** Withdraws the share of exactly this prefix, if there is one. */
  withdraw(holder: ShareHolder, prefix: string): NewEvent {
    return entry(holder, prefix, pb.ShareAccess.SHARE_ACCESS_NONE);
  },
};

const KINDS = ['user', 'client'];

/** @internal */
export function toHolders(field: string, caller: Caller): [pb.ShareHolder, ...pb.ShareHolder[]] {
  const given = Object(caller) as Record<string, unknown>;
  const [first, ...rest] = KINDS.filter((kind) => given[kind] !== undefined).map((kind) => ({
    [kind]: text(`${field}.${kind}`, given[kind]),
  }));
  if (!first) throw invalid(field, 'must be an object with a user or a client');
  // Ignoring a misspelled half of a caller would overlook its revocation.
  const unknown = Object.keys(given).find((name) => !KINDS.includes(name));
  if (unknown && !KINDS.every((kind) => kind in given))
    throw invalid(`${field}.${unknown}`, 'would be ignored; use user or client');
  return [first, ...rest];
}

/** @internal */
export function toHolder(holder: ShareHolder): pb.ShareHolder {
  const [only] = toHolders('holder', holder);
  atMostOne(holder, 'user', 'client');
  return only;
}

function toAccess(access: pb.ShareAccess): ShareAccess {
  if (access === pb.ShareAccess.SHARE_ACCESS_READ_AND_APPEND) return 'readAndAppend';
  return access === pb.ShareAccess.SHARE_ACCESS_READ ? 'read' : 'none';
}

/** @internal */
export function toShare({ holder: { user, client = '' } = {}, prefix, access }: pb.Share): Share {
  return { holder: user === undefined ? { client } : { user }, prefix, access: toAccess(access) };
}

/** @internal */
export function toShareCheck({ access, conditions }: CheckShareResponse): ShareCheck {
  return {
    access: toAccess(access),
    conditions: conditions.map(({ source, exactly = 0n }) => ({ source, version: exactly })),
  };
}
