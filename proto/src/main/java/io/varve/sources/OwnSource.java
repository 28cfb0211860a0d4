package io.varve.sources;

import java.util.Optional;
import java.util.stream.Stream;

/** The event sources that are Varve's own, and what holds for each. */
public enum OwnSource {
  /** Who belongs to the cluster. */
  MEMBERS("members", Writer.CLUSTER, false, false),
  /** From which backups the log was restored. */
  RESTORES("restores", Writer.CLUSTER, false, false),
  /** What was erased, and which logs were dropped. */
  ERASURES("erasures", Writer.CLUSTER, false, false),
  /** When the nodes were asked to rid their files of that. */
  PURGES("purges", Writer.CLUSTER, false, false),
  /** The rules by which events expire, of all logs. */
  RULES("rules", Writer.CLUSTER, false, false),
  /** The schemas of event types and their modes, of all logs. */
  SCHEMAS("schemas", Writer.CLUSTER, false, false),
  /** What administrators did. */
  ADMINISTRATION("administration", Writer.NODE, false, false),
  /** Services' access tokens. */
  ACCESS("access", Writer.ADMINISTRATOR, false, false),
  /** The quotas of single logs. */
  LIMITS("limits", Writer.ADMINISTRATOR, false, false),
  /** When the cluster was last backed up. */
  BACKUPS("backups", Writer.ADMINISTRATOR, true, false),
  /** Gateways' clients and revocations. */
  IDENTITY("identity", Writer.GATEWAY, true, false),
  /** One event for each token that a gateway has issued. */
  TOKENS("tokens", Writer.GATEWAY, true, true),
  /** What a client wants: one source for each, in any log. Only those with a verdict expire. */
  INTENTS("intents/", Writer.GATEWAY, false, true),
  /** What became of that. */
  VERDICTS("verdicts/", Writer.HANDLER, false, true);

  /** What all their names begin with. Other names that do are reserved, for administrators. */
  public static final String PREFIX = "_varve/";

  /** Who may append to one. */
  public enum Writer {
    /** No caller: the cluster acts on what stands there. */
    CLUSTER,
    /** A caller with a node's certificate. */
    NODE,
    ADMINISTRATOR,
    /** A gateway, or an administrator. */
    GATEWAY,
    /** A service that may consume and append. */
    HANDLER
  }

  private final String source;
  private final Writer writer;
  private final boolean moves;
  private final boolean mayExpire;

  OwnSource(String name, Writer writer, boolean moves, boolean mayExpire) {
    this.source = PREFIX + name;
    this.writer = writer;
    this.moves = moves;
    this.mayExpire = mayExpire;
  }

  /** The name of the event source; or what they begin with, if each client has one. */
  public String source() {
    return source;
  }

  /** Whether its events may be removed for their age without changing what anybody is allowed. */
  public boolean mayExpire() {
    return mayExpire;
  }

  /** Whether rules may reach a source. */
  public static boolean mayExpire(String source) {
    return !isReserved(source) || named(source).map(own -> own.mayExpire).orElse(false);
  }

  /** Whether a source is one of these, or reserved for one. */
  public static boolean isReserved(String source) {
    return source.startsWith(PREFIX);
  }

  /**
   * Whether a source has records of the cluster, which stand in the default log alone and are never
   * erased. The other reserved ones have what clients and services say to each other.
   */
  public static boolean hasRecords(String source) {
    return isReserved(source) && !Intents.areIn(source) && !Intents.verdictsAreIn(source);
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
   * Whether an export of a source's events is to be imported elsewhere, or describes its cluster.
   */
  public static boolean movesWithItsLog(String source) {
    return !isReserved(source) || named(source).map(own -> own.moves).orElse(true);
  }

  private static Optional<OwnSource> named(String source) {
    return Stream.of(values())
        .filter(
            own ->
                own.source.endsWith("/")
                    ? source.startsWith(own.source)
                    : own.source.equals(source))
        .findFirst();
  }
}
