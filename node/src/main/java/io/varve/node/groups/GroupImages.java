package io.varve.node.groups;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.GroupProgress;
import io.varve.proto.replicated.v1.ImageGroup;
import io.varve.proto.replicated.v1.SourceBehind;
import io.varve.proto.v1.Group;
import io.varve.sources.GroupFilters;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.StoredGroups;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the groups of a log's image. Thread-safe. */
public final class GroupImages {
  private GroupImages() {}

  /** The prefix groups that deliver a log of this name. */
  public static List<Group> prefixGroups(LogCatalog logs, String log) {
    return GroupRecords.of(logs)
        .map(records -> records.ofPrefixesOf(log).toList())
        .orElse(List.of());
  }

  /**
   * Reads the next group with its progress.
   *
   * @param as the log's name in the image
   * @param after the {@link #key} of the previous group, or empty
   */
  public static Optional<ImageGroup> next(LogCatalog logs, String log, String as, String after) {
    return GroupRecords.of(logs)
        .flatMap(records ->
            groups(records, log, as)
                .filter(group -> key(group).compareTo(after) > 0)
                .min(Comparator.comparing(GroupImages::key))
                .map(group -> image(records, group, log, as)));
  }

  /** The names of the groups whose progress a copy of a log keeps, among these prefix groups. */
  public static List<String> names(LogCatalog logs, String log, List<Group> prefixGroups) {
    return GroupRecords.of(logs).stream()
        .flatMap(records -> groups(records, log, log))
        .filter(group ->
            group.getName().getLogPrefix().isEmpty()
                || prefixGroups.stream().anyMatch(live -> continuesIn(group, live)))
        .map(group -> group.getName().getName())
        .toList();
  }

  /** Whether a group's progress in a log has former filters, which older releases would ignore. */
  public static boolean hasFormerFilters(LogCatalog logs, String log) {
    return GroupRecords.of(logs).stream()
        .flatMap(records ->
            groups(records, log, log)
                .map(group -> records.progress(StoredGroups.progressPrefix(group) + log)))
        .anyMatch(progress -> progress.filters().getFormerCount() > 0);
  }

  private static Stream<Group> groups(GroupRecords records, String log, String as) {
    return Stream.concat(records.ofLog(log), records.ofPrefixesOf(log))
        .filter(group -> as.startsWith(group.getName().getLogPrefix()));
  }

  /**
   * Whether a prefix group takes over the progress of an image's group: it has the same filter, or
   * is that group with a changed one.
   */
  public static boolean continuesIn(Group ofImage, Group here) {
    return ofImage.getName().equals(here.getName())
        && (ofImage.getId().equals(here.getId())
            || GroupFilters.same(ofImage.getFilter(), here.getFilter()));
  }

  /** Identifies a group among those of one log. */
  public static String key(Group group) {
    return group.getName().getLogPrefix() + "* " + group.getName().getName();
  }

  /** The group id of a renamed copy's marks, which must outlive the original's group. */
  public static ByteString idInCopy(ByteString id, String as) {
    return ByteString.copyFrom(
        Hashing.sha256().hashBytes(id.concat(ByteString.copyFromUtf8(as)).toByteArray()).asBytes(),
        0,
        id.size());
  }

  private static ImageGroup image(GroupRecords records, Group group, String log, String as) {
    GroupRecords.Stored stored = records.progress(StoredGroups.progressPrefix(group) + log);
    ByteString markId = log.equals(as) ? stored.markId(group) : idInCopy(stored.markId(group), as);
    ImageGroup.Builder image =
        ImageGroup.newBuilder().setGroup(group).setDeliveryNumber(records.reservedNumbers());
    if (group.getName().getLogPrefix().isEmpty()) {
      image.getGroupBuilder().setId(markId).getNameBuilder().setLog(as);
    }
    GroupProgress.Builder progress = stored.whole().setMarkId(markId);
    progress.getBehindBuilderList().forEach(SourceBehind.Builder::clearDelivery);
    return image.setProgress(progress).build();
  }
}
