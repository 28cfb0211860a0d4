package io.varve.node.api;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.varve.node.routing.Destination;
import io.varve.node.wire.Errors;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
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

  /** A readable log, valid until the {@linkplain LogCatalog#moveEpoch epoch} changes. */
  private record Known(LogGate gate, CatalogEntry entry, long epoch) {}

  private final ActiveLevel level;
  private final Known defaultLog;
  private final LogCatalog logs;
  private final AppendValidator validator;

  private final Cache<String, Known> others =
      CacheBuilder.newBuilder()
          .maximumSize(MAX_KEPT)
          .expireAfterAccess(Duration.ofMinutes(1))
          .build();

  public LogGates(LogCatalog logs, AppendValidator validator, BooleanSupplier caughtUp) {
    this.level = new ActiveLevel(logs.defaultLog(), caughtUp);
    this.logs = logs;
    this.validator = validator;
    this.defaultLog =
        new Known(
            new LogGate(LogNames.DEFAULT, logs.defaultLog(), validator, level),
            CatalogEntry.DEFAULT,
            0);
  }

  /** The default log's identity; empty while this node does not know it. */
  public ByteString logIdentity() {
    return defaultGate().logIdentity();
  }

  LogGate defaultGate() {
    return defaultLog.gate();
  }

  /** Returns a known log's gate. If the log has been dropped since, reading it reports that. */
  private Optional<Known> find(String name) {
    if (LogNames.isDefault(name)) {
      return Optional.of(defaultLog);
    }
    long epoch = logs.moveEpoch();
    Optional<Known> kept =
        Optional.ofNullable(others.getIfPresent(name)).filter(known -> known.epoch() == epoch);
    if (kept.isPresent() || !canExist(name)) {
      return kept;
    }
    Optional<Known> found =
        logs.find(name)
            .filter(CatalogEntry::isReadable)
            .map(log ->
                new Known(new LogGate(name, logs.reader(log), validator, level), log, epoch));
    found.ifPresent(known -> others.put(name, known));
    return found;
  }

  private Error notReadable(String name) {
    return logs.find(name)
        .filter(any -> canExist(name))
        .map(Errors::notOpen)
        .orElseGet(() -> Errors.noLog(name));
  }

  private static boolean canExist(String name) {
    return LogNames.isName(name) && !LogNames.isSystem(name);
  }

  /** Whether a log may exist though this node does not know it. */
  boolean mayBeNew(String name) {
    try {
      return find(name).isEmpty()
          && canExist(name)
          && logs.find(name).filter(CatalogEntry::dropped).isEmpty();
    } catch (RuntimeException e) {
      return false; // The subsequent check reports the error.
    }
  }

  /** Runs a check on a log's gate; returns LOG_NOT_FOUND if the log is unknown. */
  Optional<Error> check(String name, Function<LogGate, Optional<Error>> check) {
    try {
      return find(name).map(Known::gate).map(check).orElseGet(() -> Optional.of(notReadable(name)));
    } catch (RuntimeException e) {
      return Optional.of(Errors.of(e));
    }
  }

  /** Checks an append. */
  Admitted admit(String name, ByteString expectedIdentity, Append append) {
    try {
      Optional<Known> known = find(name);
      if (known.isPresent()) {
        LogGate gate = known.get().gate();
        CatalogEntry log = known.get().entry();
        return new Admitted(
            gate.destination(),
            log.isOpen()
                ? gate.checkAppend(expectedIdentity, append)
                : Optional.of(Errors.notOpen(log)));
      }
      if (!canExist(name)
          || level.whyInactive(Capability.LOGS).isPresent()
          || logs.find(name).filter(log -> log.dropped() || log.hasMoved()).isPresent()) {
        return new Admitted(Destination.UNDISCLOSED, Optional.of(notReadable(name)));
      }
      if (!expectedIdentity.isEmpty()) {
        return new Admitted(
            Destination.UNDISCLOSED,
            Optional.of(
                Errors.of(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "this node cannot check log_identity: it does not know the log")));
      }
      return new Admitted(
          new Destination(name, ByteString.EMPTY), defaultGate().checkContent(name, append));
    } catch (RuntimeException e) {
      return new Admitted(Destination.UNDISCLOSED, Optional.of(Errors.of(e)));
    }
  }
}
