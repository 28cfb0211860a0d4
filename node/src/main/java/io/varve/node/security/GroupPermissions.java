package io.varve.node.security;

import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupName;
import io.varve.sources.LogNames;
import java.util.Optional;

/**
 * Authorizes group requests. In a multi-log group, a caller can access only its token's logs.
 * Creating or deleting the group requires access to all of its logs.
 */
public final class GroupPermissions {
  private GroupPermissions() {}

  /** Authorizes listing the groups of {@code ofLog}; "" = of all the caller's logs. */
  public static Optional<Error> list(Grant grant, String ofLog) {
    return ofLog.isEmpty()
        ? TokenPermissions.right(grant, toSee(grant), "")
        : describe(grant, GroupName.newBuilder().setLog(ofLog).build());
  }

  public static Optional<Error> describe(Grant grant, GroupName group) {
    return some(grant, toSee(grant), group);
  }

  private static Right toSee(Grant grant) {
    return grant.has(Right.CONSUME) ? Right.CONSUME : Right.GROUPS;
  }

  /** Needs a right in at least one of the logs that the call is about. */
  public static Optional<Error> some(Grant grant, Right right, GroupName group) {
    Optional<Error> elsewhere =
        group.getLogPrefix().isEmpty() || !group.getLog().isEmpty()
            ? TokenPermissions.log(grant, group.getLog())
            : unless(LogNames.overlap(grant.visibleLogs(), group.getLogPrefix()), grant, "none");
    return elsewhere.or(() -> TokenPermissions.right(grant, right, ""));
  }

  /** Needs the right {@link Right#GROUPS} in all of the group's logs. */
  public static Optional<Error> all(Grant grant, GroupName group) {
    return some(grant, Right.GROUPS, group)
        .or(() ->
            unless(
                group.getLogPrefix().isEmpty()
                    || LogNames.covers(grant.visibleLogs(), group.getLogPrefix()),
                grant,
                "only part"));
  }

  private static Optional<Error> unless(boolean allowed, Grant grant, String howMany) {
    return allowed
        ? Optional.empty()
        : TokenPermissions.denied(
            grant,
            "log_prefix",
            "is for the logs "
                + grant.visibleLogs()
                + ", which cover "
                + howMany
                + " of that prefix");
  }
}
