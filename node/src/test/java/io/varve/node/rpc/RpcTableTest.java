package io.varve.node.rpc;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.common.reflect.ClassPath;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.varve.node.security.Grant;
import io.varve.node.security.Right;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.LogServiceGrpc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

public class RpcTableTest {

  private static final List<MethodDescriptor<?, ?>> METHODS =
      assertDoesNotThrow(RpcTableTest::methods);

  /** Found on the class path, so that a new service cannot be forgotten. */
  private static List<MethodDescriptor<?, ?>> methods() throws Exception {
    List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
    for (ClassPath.ClassInfo type :
        ClassPath.from(LogServiceGrpc.class.getClassLoader())
            .getTopLevelClassesRecursive("io.varve.proto")) {
      if (type.getName().endsWith("Grpc")) {
        methods.addAll(
            ((ServiceDescriptor) type.load().getMethod("getServiceDescriptor").invoke(null))
                .getMethods());
      }
    }
    assertThat(methods).hasSizeGreaterThan(40);
    return methods;
  }

  private static Message prototype(MethodDescriptor<?, ?> method) {
    return (Message)
        ((MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller())
            .getMessagePrototype();
  }

  @SuppressWarnings("unchecked")
  private static Rpc<Message, ?> row(MethodDescriptor<?, ?> method) {
    return (Rpc<Message, ?>) RpcTable.of(method);
  }

  @Test
  void everyRpcHasARow() {
    assertThat(METHODS).allSatisfy(RpcTable::of);
    assertThatThrownBy(() -> RpcTable.of(HealthGrpc.getCheckMethod()))
        .hasMessageContaining("has no row");
  }

  @Test
  void everyRequestThatNamesALogIsRefusedForAnotherTenant() {
    Grant tenant =
        new Grant(
            "t",
            EnumSet.complementOf(EnumSet.of(Right.ADMINISTER, Right.BACKUP)),
            List.of(),
            List.of("mine"));
    for (MethodDescriptor<?, ?> method : METHODS) {
      FieldDescriptor log = prototype(method).getDescriptorForType().findFieldByName("log");
      if (log != null) {
        assertThat(check(tenant, prototype(method).toBuilder().setField(log, "theirs").build()))
            .as(method.getFullMethodName())
            .hasValue(Errors.noLog("theirs"));
      }
    }
  }

  @Test
  void everyLeaderCallIsAuditedUnlessItOnlyReports() {
    assertThat(METHODS)
        .filteredOn(method ->
            row(method).needsLeader(prototype(method))
                && row(method).auditRecord(prototype(method)).isEmpty())
        .map(MethodDescriptor::getBareMethodName)

        // Chunks pass only between the audited steps of a move.
        .containsExactlyInAnyOrder(
            "GetErasureStatus", "DescribeGroup", "ReadLogImage", "WriteLogImage");
  }

  /** Checks a request by the row of its method. */
  public static Optional<Error> check(Grant grant, Message request) {
    return METHODS.stream()
        .filter(method -> prototype(method).getClass() == request.getClass())
        .findAny()
        .map(RpcTableTest::row)
        .orElseThrow()
        .checkPermission(grant, request);
  }

  @Test
  void manualShowsARowOfTheTable() throws IOException {
    assertThat(Files.readString(Path.of("src/main/java/io/varve/node/rpc/RpcTable.java")))
        .containsIgnoringWhitespaces(snippet("rpc-table-row"));
  }
}
