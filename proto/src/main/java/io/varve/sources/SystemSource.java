package io.varve.sources;

import java.util.Optional;
import java.util.stream.Stream;

/** The system sources and their policies. */
public enum SystemSource {
  /** Cluster membership. */
  MEMBERS("members", Writer.CLUSTER, false, false, OnRestore.NOTHING),
  /** The history of restores from backups. */
  RESTORES("restores", Writer.CLUSTER, false, false, OnRestore.NOTHING),
  /** Erasures and dropped logs. */
  ERASURES("erasures", Writer.CLUSTER, false, false, OnRestore.ERASE),
  /** Requests to purge erased data from the nodes' files. */
  PURGES("purges", Writer.CLUSTER, false, false, OnRestore.NOTHING),
  /** The retention rules of all logs. */
  RULES("rules", Writer.CLUSTER, false, false, OnRestore.NOTHING),
  /** The schemas and schema modes of all logs. */
  SCHEMAS("schemas", Writer.CLUSTER, false, false, OnRestore.NOTHING),
  /** The move state of each log that has moved, or was about to. */
  MOVES("moves", Writer.CLUSTER, false, false, OnRestore.MOVE),
  /** The audit log. */
  ADMINISTRATION("administration", Writer.NODE, false, false, OnRestore.NOTHING),
  /** Services' access tokens. */
  ACCESS("access", Writer.ADMINISTRATOR, false, false, OnRestore.REVOKE),
  /** Per-log quotas. */
  LIMITS("limits", Writer.ADMINISTRATOR, false, false, OnRestore.NOTHING),
  /** When the cluster was last backed up. */
  BACKUPS("backups", Writer.ADMINISTRATOR, true, false, OnRestore.NOTHING),
  /** Gateways' clients and revocations. */
  IDENTITY("identity", Writer.GATEWAY, true, false, OnRestore.REVOKE),
  /** One event for each token that a gateway has issued. */
  TOKENS("tokens", Writer.GATEWAY, true, true, OnRestore.NOTHING),
  /** Intents: one source per client, in any log. Only those with a verdict expire. */
  INTENTS("intents/", Writer.GATEWAY, false, true, OnRestore.NOTHING),
  /** The verdicts on intents. */
  VERDICTS("verdicts/", Writer.HANDLER, false, true, OnRestore.NOTHING),
  /**
   * The records of timers: one source per owning source, in any log. Pending ones do not expire.
   */
  TIMERS("timers/", Writer.CLUSTER, false, true, OnRestore.NOTHING),
  /** The records of shares: one source per holder, in any log. */
  SHARES("shares/", Writer.CLUSTER, false, false, OnRestore.NOTHING),
  /** The positions of replaced and withdrawn shares of all logs, for restores. */
  WITHDRAWALS("withdrawals", Writer.CLUSTER, false, false, OnRestore.WITHDRAW),

  /** One event for each dropped field index, keyed by its name, in any log. */
  INDEXES("indexes", Writer.CLUSTER, false, false, OnRestore.NOTHING);

  /** The prefix of all system sources. Other names with it are reserved for administrators. */
  public static final String PREFIX = "_varve/";

  /** The prefix of the sources in which Java projections keep leases. Any caller may write them. */
  public static final String LEASES = "$projection/";

  /** The type of the events in {@link #INDEXES}. */
  public static final String INDEX_DROPPED = PREFIX + "IndexDropped";

  /** Who may append to a system source. */
  public enum Writer {
    /** No caller, because the cluster acts on these records. */
    CLUSTER,
    /** A caller with a node's certificate. */
    NODE,
    ADMINISTRATOR,
    /** A gateway, or an administrator. */
    GATEWAY,
    /** A service that may consume and append. */
    HANDLER
  }

  /** What a restore repeats for a source's later records, which backups therefore store apart. */
  public enum OnRestore {
    NOTHING,
    /** Only for the {@link RevocationTypes}. */
    REVOKE,
    /** Erases events, or drops a log. */
    ERASE,
    MOVE,
    WITHDRAW;

    /** Whether the restore of a single log needs these records too. */
    public boolean changesLogs() {
      return this != NOTHING && this != REVOKE;
    }
  }

  private final String source;
  private final Writer writer;
  private final boolean moves;
  private final boolean mayExpire;
  private final OnRestore onRestore;

  SystemSource(String name, Writer writer, boolean moves, boolean mayExpire, OnRestore onRestore) {
    this.source = PREFIX + name;
    this.writer = writer;
    this.moves = moves;
    this.mayExpire = mayExpire;
    this.onRestore = onRestore;
  }

  /** The source name, or the prefix of per-client sources. */
  public String source() {
    return source;
  }

  public OnRestore onRestore() {
    return onRestore;
  }

  public static OnRestore onRestore(String source) {
    return named(source).map(own -> own.onRestore).orElse(OnRestore.NOTHING);
  }

  /** Whether its events can expire without affecting anyone's permissions. */
  public boolean mayExpire() {
    return mayExpire;
  }

  /** Whether retention rules may apply to a source. */
  public static boolean mayExpire(String source) {
    return !isReserved(source) || named(source).map(own -> own.mayExpire).orElse(false);
  }

  /** Whether a source is reserved, or holds a projection's leases. */
  public static boolean isBookkeeping(String source) {
    return isReserved(source) || source.startsWith(LEASES);
  }

  /** Whether a source has the system prefix. */
  public static boolean isReserved(String source) {
    return source.startsWith(PREFIX);
  }

  /**
   * Whether a source holds system records, which callers write only in the default log, and which
   * are never erased. Intents, verdicts, timers and shares are application data instead.
   */
  public static boolean hasRecords(String source) {
    return isReserved(source)
        && !Intents.areIn(source)
        && !Intents.verdictsAreIn(source)
        && !precedesEvents(source);
  }

  /** Whether a source holds the records that an append stores before its events. */
  public static boolean precedesEvents(String source) {
    return TimerRecords.areIn(source) || ShareRecords.areIn(source);
  }

  /** Whether a reserved source can begin with a prefix. */
  public static boolean mayBeginWith(String prefix) {
    return prefix.startsWith(PREFIX) || PREFIX.startsWith(prefix);
  }

  /** Who may append to a source; empty if it is not reserved. */
  public static Optional<Writer> writerOf(String source) {
    return isReserved(source)
        ? Optional.of(named(source).map(own -> own.writer).orElse(Writer.ADMINISTRATOR))
        : Optional.empty();
  }

  /**
   * Whether an import into a log should include a source's events; false if they describe the
   * exporting cluster, or are records that only the default log holds.
   */
  public static boolean isImportedInto(String log, String source) {
    return !isReserved(source)
        || named(source).map(own -> own.moves && LogNames.isDefault(log)).orElse(true);
  }

  private static Optional<SystemSource> named(String source) {
    return Stream.of(values())
        .filter(own ->
            own.source.endsWith("/") ? source.startsWith(own.source) : own.source.equals(source))
        .findFirst();
  }
}
