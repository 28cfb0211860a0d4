/**
 * Hooks for React 18 and newer. Each takes the `varve` that `openVarve` has resolved with, or null or undefined while there
 * is none. Without one, on a server and during hydration, nothing is `ready`, there are no intents and the status is
 * `syncing`. Without one, `append` rejects with CLOSED.
 */
import type { GrantsChange, Intent, KeyOptions, List, ListState, ReduceOptions, RejectedEvent, SeenEvent, Share, Source, Varve, VarveStatus } from 'varve-local';

/** What a source or list is in one render. */
export interface Shown<S> extends Pick<Source<S>, 'pending' | 'position' | 'caughtUp' | 'loaded'> {
  /** Never changed in place: a change makes a new one, in a list only for the sources that changed. */
  readonly state: S;
  /** False until the first state is there: the cached one, the log's, or offline the buffer's alone. */
  readonly ready: boolean;
  readonly error: Source<S>['error'];
  readonly synced: boolean;
  /** Always set. */
  readonly confirmed?: boolean;
  /** As of the last render: like `position`, it causes none. */
  readonly syncedAt: number | undefined;
}

export type ShownSource<S> = Shown<S> & Pick<Source<S>, 'append'>;

/**
 * Keeps a source open while the component is mounted. It is opened again when `source`, `keyPrefix`, `cacheAs`, one of `deps`
 * or a memoized `reduce` changes. An inline `reduce` needs `deps`: the values that it and `initial` use, as for `useMemo`.
 */
export function useSource<S>(varve: Varve | null | undefined, source: string, options: ReduceOptions<S>, deps: readonly unknown[]): ShownSource<S>;
export function useSource<S>(varve: Varve | null | undefined, source: string, options: ReduceOptions<S>): ShownSource<S>;
export function useSource(varve: Varve, source: string, options?: KeyOptions): ShownSource<ReadonlyMap<string, SeenEvent>>;
export function useSource(varve: Varve | null | undefined, source: string, options?: KeyOptions): ShownSource<ReadonlyMap<string, SeenEvent>>;
export function useSource<S>(varve: Varve, source: string, options: ReduceOptions<S>): ShownSource<S>;
export function useSource<S>(varve: Varve | null | undefined, source: string, options: ReduceOptions<S>): ShownSource<S>;

/** Keeps a list open while the component is mounted. With a reducer, it follows `deps` as `useSource` does. */
export function useList<S>(varve: Varve | null | undefined, prefix: string, options: ReduceOptions<S>, deps?: readonly unknown[]): Shown<ReadonlyMap<string, S>> & Pick<List, 'append'>;
export function useList(varve: Varve, prefix: string, options?: KeyOptions): Shown<ListState> & Pick<List, 'append'>;
export function useList(varve: Varve | null | undefined, prefix: string, options?: KeyOptions): Shown<ListState> & Pick<List, 'append'>;

export function useStatus(varve: Varve): VarveStatus;
export function useStatus(varve: Varve | null | undefined): VarveStatus;

/** The intent with this id as it is now; undefined if the buffer has none. */
export function useIntent(varve: Varve, id: string | null | undefined): Intent | undefined;
export function useIntent(varve: Varve | null | undefined, id: string | null | undefined): Intent | undefined;

/** `varve.intents()`: all pending intents and the newest decided ones, oldest first. The same array until one changes. */
export function useIntents(varve: Varve | null | undefined): readonly Intent[];

/** `varve.rejected()`, updated with the status. */
export function useRejected(varve: Varve | null | undefined): readonly RejectedEvent[];

/** `varve.grants()`. */
export function useGrants(varve: Varve | null | undefined): GrantsChange & { readonly ready: boolean };

/** The `readablePrefixes` of the current grants, such as a user's projects. Empty until those are known. */
export function usePrefixes(varve: Varve | null | undefined, under?: string): readonly Share[];
