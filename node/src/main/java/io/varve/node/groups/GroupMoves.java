package io.varve.node.groups;

import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Fields;
import io.varve.proto.replicated.v1.GroupProgress;
import io.varve.proto.replicated.v1.ImageGroup;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.GroupFilters;
import io.varve.statemachine.StoredGroups;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Hands a moving log's groups over. Runs on the {@link Coordinator}'s thread, between rounds. */
record GroupMoves(Coordinator coordinator, GroupChanges changes) {
  /**
   * Makes a sealed log's progress final, and cancels its open deliveries.
   *
   * @param drain whether to do nothing and return false if there are any
   */
  boolean freeze(String log, boolean drain) {
    if (drain && coordinator.running().stream().anyMatch(group -> group.hasOpenDeliveries(log))) {
      return false;
    }
    coordinator.write(false);
    coordinator.running().forEach(group -> group.reload(Set.of(log)));
    return true;
  }

  /** Returns the records that give an arriving log one of its groups. */
  List<NewEvent> arrive(String log, ImageGroup image, boolean skipUnknown) {
    Group group = image.getGroup();
    GroupKey key = GroupKey.of(group.getName());
    if (!key.covers(log) || !image.getProgress().getWhole()) {
      throw Fields.invalid("chunk", "has a group of another log, or partial progress");
    }
    Optional<Group> here =
        key.isPrefix()
            ? coordinator.find(key).filter(own -> GroupImages.continuesIn(group, own))
            : Optional.of(group);
    if (here.isEmpty() && skipUnknown) {
      return List.of();
    }
    if (here.isEmpty()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "this cluster lacks the " + key + ", or has it with another filter");
    }
    GroupProgress arrived =
        GroupFilters.same(group.getFilter(), here.get().getFilter())
            ? image.getProgress()
            : FilterChanges.retire(group, log, image.getProgress(), 1);
    changes.createGroupsLog();
    coordinator.journal().skipNumbersUpTo(image.getDeliveryNumber());
    NewEvent progress =
        GroupRecords.progressed(StoredGroups.progressPrefix(here.get()) + log, arrived);
    return key.isPrefix() ? List.of(progress) : List.of(progress, GroupRecords.defined(group));
  }
}
