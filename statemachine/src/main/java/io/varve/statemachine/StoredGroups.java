package io.varve.statemachine;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.varve.proto.replicated.v1.GroupProgress;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.Reaction;
import io.varve.sources.LogNames;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The layout of groups in {@link LogNames#GROUPS}, as far as {@code apply} reads it. */
public final class StoredGroups {
  /** The source of definitions, keyed by {@link #keyPrefix} and name. */
  public static final String DEFINITIONS = "groups";

  /** Followed by a group's id, a slash and a log's name. */
  public static final String PROGRESS = "progress/";

  private StoredGroups() {}

  /** The key prefix of the groups of a log, or of a prefix of logs. */
  public static String keyPrefix(String logs, boolean isPrefix) {
    return logs + (isPrefix ? "* " : " ");
  }

  public static String progressPrefix(Group group) {
    return PROGRESS + HexFormat.of().formatHex(group.getId().toByteArray()) + "/";
  }

  /** The group that delivered a reaction's event; empty if it is deleted or in another cluster. */
  public static Optional<Group> of(Reaction reaction, LogCatalog logs) {
    String log = LogNames.decode(reaction.getLog());
    return logs.find(LogNames.GROUPS)
        .map(logs::reader)
        .flatMap(records ->
            delivering(records, log)
                .filter(group ->
                    reaction.getGroupId().equals(group.getId())
                        || reaction
                            .getGroupId()
                            .equals(markId(records, progressPrefix(group) + log)))
                .findFirst());
  }

  private static Stream<Group> delivering(LogReader records, String log) {
    return Stream.concat(
            Stream.of(keyPrefix(log, false)),
            IntStream.rangeClosed(1, log.length())
                .mapToObj(length -> keyPrefix(log.substring(0, length), true)))
        .flatMap(prefix ->
            Stream.iterate(
                page(records, prefix, ""),
                Objects::nonNull,
                page -> page.lastKey().map(after -> page(records, prefix, after)).orElse(null)))
        .flatMap(page -> page.events().stream())
        .filter(record -> !record.tombstone())
        .map(record -> parse(Group.parser(), record));
  }

  private static KeyedEventPage page(LogReader records, String keyPrefix, String afterKey) {
    return records.latest(DEFINITIONS, keyPrefix, afterKey, 1_000, Long.MAX_VALUE);
  }

  /** See {@code GroupProgress.mark_id}; empty if there is none, or the progress was removed. */
  public static ByteString markId(LogReader records, String progressSource) {
    return records.event(records.newest(progressSource).lastPosition())
            instanceof StoredEvent newest
        ? parse(GroupProgress.parser(), newest).getMarkId()
        : ByteString.EMPTY;
  }

  private static <T> T parse(Parser<T> parser, StoredEvent record) {
    try {
      return parser.parseFrom(record.data());
    } catch (InvalidProtocolBufferException e) {
      throw new StoreException(
          "the group record at position " + record.position() + " is malformed", e);
    }
  }
}
