package io.varve.node.groups;

import io.varve.proto.v1.GroupName;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The group that a call names, and the logs it selects.
 *
 * @param only the single log that the call names, if any
 * @param mayUse whether the caller may use a log
 */
record GroupTarget(GroupKey key, Optional<String> only, Predicate<String> mayUse) {
  static GroupTarget of(GroupName name, Predicate<String> mayUse) {
    GroupKey key = GroupKey.of(name);
    return new GroupTarget(
        key,
        key.isPrefix()
            ? Optional.of(name.getLog()).filter(log -> !log.isEmpty())
            : Optional.of(key.logs()),
        mayUse);
  }

  static GroupTarget whole(GroupKey key) {
    return of(key.message(), log -> true);
  }

  boolean includes(String log) {
    return key.covers(log) && only.map(log::equals).orElse(true) && mayUse.test(log);
  }
}
