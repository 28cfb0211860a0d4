package io.varve.node.groups;

import com.google.common.base.Suppliers;
import io.varve.proto.replicated.v1.SourceBehind;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.Group;
import io.varve.sources.LogNames;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredGroups;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds the groups that cannot deliver an erasure's notices because of parked or deferred sources.
 */
final class BlockedNotices {
  private BlockedNotices() {}

  /** The groups' names. Call after the erasure. */
  static Stream<String> groups(GroupRecords records, EraseRequest erasure) {
    String name = LogNames.decode(erasure.getLog());
    Optional<LogReader> log = records.log(name);
    if (log.isEmpty()) {
      return Stream.empty();
    }
    Supplier<Set<String>> erased = Suppliers.memoize(() -> sources(log.get(), erasure));
    return Stream.concat(records.ofLog(name), records.ofPrefixesOf(name))
        .filter(group ->
            blocks(
                group,
                records.progress(StoredGroups.progressPrefix(group) + name),
                log.get(),
                erased))
        .map(group -> group.getName().getName())
        .distinct();
  }

  private static boolean blocks(
      Group group, GroupRecords.Stored progress, LogReader log, Supplier<Set<String>> erased) {
    List<SourceBehind> blocked =
        progress.behind().stream()
            .filter(new GroupEvents(group, progress.filters(), log)::isBlocked)
            .toList();
    return blocked.size() >= group.getMaxBehind()
        ? !erased.get().isEmpty()
        : blocked.stream().anyMatch(source -> erased.get().contains(source.getSource()));
  }

  private static Set<String> sources(LogReader log, EraseRequest erasure) {
    Set<String> sources = new HashSet<>(erasure.getWholeSourcesList());
    for (long position : erasure.getPositionsList()) {
      if (log.event(position) instanceof StoredEvent event && event.hasStub()) {
        sources.add(event.source());
      }
    }
    return sources;
  }
}
