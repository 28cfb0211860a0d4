package io.varve.node.api;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.varve.node.routing.Destination;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.FormatLevel;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.validation.AppendValidator;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Resolves a request's log name once, when the request enters the node. Thread-safe.
 *
 * <p>An unknown log may have just been created. It is therefore reported as missing only from
 * up-to-date state: after a read index for reads, and by the state machine for appends.
 */
public final class LogGates {
  private static final int MAX_KEPT = 4_096;

  /**
   * The result of checking an append.
   *
   * @param destination also set for a rejected append, whose response includes the log identity
   */
  record Admitted(Destination destination, Optional<Error> refusal) {}

  private final ActiveLevel level;
  private final LogCatalog logs;
  private final AppendValidator validator;
  private final LogGate defaultGate;
  private final Cache<String, LogGate> others =
      CacheBuilder.newBuilder()
          .maximumSize(MAX_KEPT)
          .expireAfterAccess(Duration.ofMinutes(1))
          .build();

  public LogGates(
      LogReader defaultLog, LogCatalog logs, AppendValidator validator, BooleanSupplier caughtUp) {
    this.level = new ActiveLevel(defaultLog, caughtUp);
    this.logs = logs;
    this.validator = validator;
    this.defaultGate = new LogGate("", defaultLog, validator, level);
  }

  /** The default log's identity; empty while this node does not know it. */
  public ByteString logIdentity() {
    return defaultGate.logIdentity();
  }

  LogGate defaultGate() {
    return defaultGate;
  }

  /** Returns a known log's gate. If the log has been dropped since, reading it reports that. */
  private Optional<LogGate> find(String name) {
    if (LogNames.isDefault(name)) {
      return Optional.of(defaultGate);
    }
    Optional<LogGate> kept = Optional.ofNullable(others.getIfPresent(name));
    if (kept.isPresent() || !canExist(name)) {
      return kept;
    }
    Optional<LogGate> found =
        logs.find(name)
            .filter(log -> !log.dropped())
            .map(log -> new LogGate(name, logs.reader(log), validator, level));
    found.ifPresent(gate -> others.put(name, gate));
    return found;
  }

  private static boolean canExist(String name) {
    return LogNames.isName(name) && !LogNames.isSystem(name);
  }

  /** Whether a log may exist though this node does not know it. */
  boolean mayBeNew(String name) {
    try {
      return find(name).isEmpty() && canExist(name) && logs.find(name).isEmpty();
    } catch (RuntimeException e) {
      return false; // The subsequent check reports the error.
    }
  }

  /** Runs a check on a log's gate; returns LOG_NOT_FOUND if the log is unknown. */
  Optional<Error> check(String name, Function<LogGate, Optional<Error>> check) {
    try {
      return find(name).map(check).orElseGet(() -> Optional.of(Errors.noLog(name)));
    } catch (RuntimeException e) {
      return Optional.of(Errors.of(e));
    }
  }

  /**
   * Checks an append.
   *
   * @param fromGateway whether the caller may use gateway-only operations
   */
  Admitted admit(String name, ByteString expectedIdentity, Append append, boolean fromGateway) {
    Destination unknown = unknown(name);
    try {
      Optional<LogGate> gate = find(name);
      if (gate.isPresent()) {
        return new Admitted(
            gate.get().destination(),
            gate.get().checkAppend(expectedIdentity, append, fromGateway));
      }
      if (!canExist(name)
          || level.whyInactive(FormatLevel.LOGS).isPresent()
          || logs.find(name).filter(CatalogEntry::dropped).isPresent()) {
        return new Admitted(unknown, Optional.of(Errors.noLog(name)));
      }
      if (!expectedIdentity.isEmpty()) {
        return new Admitted(
            unknown,
            Optional.of(
                Errors.of(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "this node cannot compare the identity of a log that it does not know")));
      }
      return new Admitted(unknown, defaultGate.checkContent(name, append, fromGateway));
    } catch (RuntimeException e) {
      return new Admitted(unknown, Optional.of(Errors.of(e)));
    }
  }

  /**
   * Returns a destination without a log identity, so the response reveals nothing about the log.
   */
  static Destination unknown(String name) {
    return new Destination(name.isEmpty() ? LogNames.DEFAULT : name, ByteString.EMPTY);
  }
}
