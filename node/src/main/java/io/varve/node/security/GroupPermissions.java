package io.varve.node.security;

import com.google.protobuf.Message;
import io.varve.proto.v1.AnswerDeliveriesRequest;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.DeleteGroupRequest;
import io.varve.proto.v1.DescribeGroupRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.FetchRequest;
import io.varve.proto.v1.GroupName;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ResumeSourcesRequest;
import io.varve.proto.v1.RewindGroupRequest;
import io.varve.proto.v1.SkipEventsRequest;
import io.varve.sources.LogNames;
import java.util.Optional;

/**
 * Which request about groups needs which right. Of a group of many logs, a caller reaches only the
 * logs that are its own; to make or delete it, all must be.
 */
final class GroupPermissions {
  private GroupPermissions() {}

  static boolean isAboutGroups(Message request) {
    return request.getDescriptorForType().getFile().equals(GroupName.getDescriptor().getFile());
  }

  static Optional<Error> check(Grant grant, Message request) {
    if (request instanceof ConsumeRequest consume) {
      return consume.hasJoin()
          ? some(grant, Right.CONSUME, consume.getJoin().getGroup())
          : Optional.empty();
    } else if (request instanceof FetchRequest fetch) {
      return some(grant, Right.CONSUME, fetch.getJoin().getGroup());
    } else if (request instanceof AnswerDeliveriesRequest answers) {
      return some(grant, Right.CONSUME, answers.getGroup());
    } else if (request instanceof DescribeGroupRequest describe) {
      return some(grant, toSee(grant), describe.getGroup());
    } else if (request instanceof ListGroupsRequest list) {
      return list.getOfLog().isEmpty()
          ? Permissions.right(grant, toSee(grant), "")
          : some(grant, toSee(grant), GroupName.newBuilder().setLog(list.getOfLog()).build());
    } else if (request instanceof RewindGroupRequest rewind) {
      return some(grant, Right.GROUPS, rewind.getGroup());
    } else if (request instanceof ResumeSourcesRequest resume) {
      return some(grant, Right.GROUPS, resume.getGroup());
    } else if (request instanceof SkipEventsRequest skip) {
      return some(grant, Right.GROUPS, skip.getGroup());
    } else if (request instanceof CreateGroupRequest create) {
      return all(grant, create.getGroup().getName());
    } else if (request instanceof DeleteGroupRequest delete) {
      return all(grant, delete.getGroup());
    }
    return Permissions.right(grant, Right.ADMINISTER, "");
  }

  private static Right toSee(Grant grant) {
    return grant.has(Right.CONSUME) ? Right.CONSUME : Right.GROUPS;
  }

  private static Optional<Error> some(Grant grant, Right right, GroupName group) {
    Optional<Error> elsewhere =
        group.getLogPrefix().isEmpty() || !group.getLog().isEmpty()
            ? Permissions.log(grant, group.getLog())
            : unless(LogNames.overlap(grant.visibleLogs(), group.getLogPrefix()), grant, "none");
    return elsewhere.or(() -> Permissions.right(grant, right, ""));
  }

  private static Optional<Error> all(Grant grant, GroupName group) {
    return some(grant, Right.GROUPS, group)
        .or(
            () ->
                unless(
                    group.getLogPrefix().isEmpty()
                        || LogNames.covers(grant.visibleLogs(), group.getLogPrefix()),
                    grant,
                    "not all"));
  }

  private static Optional<Error> unless(boolean allowed, Grant grant, String howMany) {
    return allowed
        ? Optional.empty()
        : Permissions.denied(
            grant,
            "log_prefix",
            "is for the logs "
                + grant.visibleLogs()
                + ", and so for "
                + howMany
                + " of that prefix");
  }
}
