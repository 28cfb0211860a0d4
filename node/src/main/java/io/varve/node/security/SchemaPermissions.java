package io.varve.node.security;

import com.google.protobuf.Message;
import io.varve.proto.v1.AddSchemaRequest;
import io.varve.proto.v1.CheckSchemasRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.SchemaScope;
import io.varve.proto.v1.SetSchemaModeRequest;
import io.varve.sources.LogNames;
import java.util.Optional;

/**
 * Which request about schemas needs which right. For a prefix, all of its logs must be the
 * caller's.
 */
final class SchemaPermissions {

  private SchemaPermissions() {}

  static boolean isAboutSchemas(Message request) {
    return request.getDescriptorForType().getFile().equals(SchemaScope.getDescriptor().getFile());
  }

  static Optional<Error> check(Grant grant, Message request) {
    if (request instanceof AddSchemaRequest add) {
      return check(grant, add.getScope(), Right.SCHEMAS);
    } else if (request instanceof SetSchemaModeRequest mode) {
      return check(grant, mode.getScope(), Right.SCHEMAS);
    } else if (request instanceof ListSchemasRequest list) {
      return check(grant, list.getScope(), readsAll(grant) ? Right.READ : Right.SCHEMAS);
    } else if (request instanceof CheckSchemasRequest trial) {
      // Trying schemas tells what events hold, so it is reading, whatever else the caller may do.
      return Permissions.log(grant, trial.getLog())
          .or(
              () ->
                  readsAll(grant)
                      ? Optional.empty()
                      : Permissions.denied(grant, "", "lacks the right 'read' for all sources"));
    }
    return Permissions.right(grant, Right.ADMINISTER, "");
  }

  private static boolean readsAll(Grant grant) {
    return grant.has(Right.READ) && grant.covers("");
  }

  private static Optional<Error> check(Grant grant, SchemaScope scope, Right right) {
    return reaches(grant, scope).or(() -> Permissions.right(grant, right, ""));
  }

  private static Optional<Error> reaches(Grant grant, SchemaScope scope) {
    if (scope.getLogPrefix().isEmpty()) {
      // The same field as for a log that does not exist.
      return Permissions.log(grant, scope.getLog())
          .map(error -> error.toBuilder().setField("scope.log").build());
    }
    return LogNames.covers(grant.visibleLogs(), scope.getLogPrefix())
        ? Optional.empty()
        : Permissions.denied(
            grant,
            "scope.log_prefix",
            "is for the logs " + grant.visibleLogs() + ", and so not for all of that prefix");
  }
}
