package io.varve.node.read;

import io.varve.node.security.Grant;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.ListLogsRequest;
import io.varve.proto.v1.ListLogsResponse;
import io.varve.proto.v1.LogInfo;
import io.varve.sources.LogNames;
import io.varve.statemachine.LogDroppedException;
import io.varve.statemachine.LogEntry;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.Logs;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Lists the logs visible to a caller. */
final class LogLists {
  private static final LogEntry DEFAULT = new LogEntry(LogNames.DEFAULT, 0, 0, false);

  private final LogReader defaultLog;
  private final Logs logs;

  LogLists(LogReader defaultLog, Logs logs) {
    this.defaultLog = defaultLog;
    this.logs = logs;
  }

  /** Refuses a malformed request. */
  static void check(ListLogsRequest request) {
    checkPart("prefix", request.getPrefix());
    checkPart("after_log", request.getAfterLog());
    PageReads.checkLimit(request.getLimit());
  }

  private static void checkPart(String field, String text) {
    if (!text.isEmpty() && !LogNames.isName(text)) {
      throw new ErrorException(
          Errors.invalid(field, field + " must be empty, or " + LogNames.RULE));
    }
  }

  /**
   * Returns a page of logs.
   *
   * @param visible see {@link Grant#visibleLogs}
   */
  ListLogsResponse page(ListLogsRequest request, List<String> visible) {
    int most = PageReads.entries(request.getLimit());
    String asked = request.getPrefix();
    SortedMap<String, LogEntry> found = new TreeMap<>();
    for (String one : visible) {
      if (one.startsWith(asked) || asked.startsWith(one)) {
        String prefix = one.length() > asked.length() ? one : asked;
        Stream.concat(
                Stream.of(DEFAULT),
                logs
                    .list(prefix, request.getAfterLog(), LogNames.isPrefix(one) ? most + 1 : 1)
                    .stream())
            .filter(
                log ->
                    log.name().startsWith(prefix)
                        && log.name().compareTo(request.getAfterLog()) > 0)
            .filter(log -> LogNames.isPrefix(one) || log.name().equals(one))
            .forEach(log -> found.put(log.name(), log));
      }
    }
    return ListLogsResponse.newBuilder()
        .addAllLogs(found.values().stream().flatMap(log -> info(log).stream()).limit(most).toList())
        .setMore(found.size() > most)
        .build();
  }

  /** Describes a log; empty if it is unknown or dropped. */
  Optional<LogInfo> info(String name) {
    return LogNames.isDefault(name)
        ? info(DEFAULT)
        : logs.find(name).filter(log -> !LogNames.isOwn(name)).flatMap(this::info);
  }

  boolean isDropped(String name) {
    return logs.find(name).filter(LogEntry::dropped).isPresent();
  }

  /** Empty if the log was dropped concurrently. */
  private Optional<LogInfo> info(LogEntry log) {
    LogInfo.Builder info = LogInfo.newBuilder().setName(log.name()).setBytes(logs.bytes(log));
    LogReader reader = log.number() == 0 ? defaultLog : logs.reader(log);
    if (log.number() != 0) {
      info.setCreated(Timestamps.ofMicros(log.createdMicros()));
    }
    try {
      return Optional.of(info.setLogIdentity(reader.logIdentity()).setHead(reader.head()).build());
    } catch (LogDroppedException e) {
      return Optional.empty();
    }
  }
}
