/** One alternative of a filter: every label that it names must match, and it must name one. */
export interface FilterItem {
  source?: string;
  sourceType?: string;
  streamType?: string;
  streamId?: string;
  /** The event's type is any of these, 1 to 64. */
  types?: readonly string[];
  /** The event has all of these, at most 32. */
  tags?: readonly string[];
  /**
   * The event has all of these values, 1 to 16, by the names of field indexes. A number must be a safe integer, and 7
   * equals '7'. Not for subscriptions and groups.
   */
  fields?: Readonly<Record<string, string | number | bigint>>;
}

/** Selects the events that fit all parts that are set. At least one must be; a condition takes only `anyOf`. */
export interface Filter {
  /** Any of these matches, 1 to 16. */
  anyOf?: readonly FilterItem[];
  /** The event's type is none of these, at most 64. */
  exceptTypes?: readonly string[];
  /** The source begins with one of these, 1 to 16. */
  sourcePrefixes?: readonly string[];
}

/** Which events to read or follow: those of a source, those of a filter, or with neither the whole log. */
export interface Selection {
  source?: string;
  filter?: Filter;
  /** Whether an event of the type `OwnType.MISSING` may stand for expired events. Otherwise they are `EVENTS_GONE`. */
  tellMissing?: boolean;
  /** Whether a filter also selects the notices of erasures. Tell the two kinds apart with `isFieldErasureNotice`. */
  tellErasures?: boolean;
}
