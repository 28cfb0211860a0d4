package io.varve.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.CreateIndexRequest;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.ReadRequest;
import io.varve.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The Python package carries a descriptor set, so that it installs from Git without protoc. */
class PythonDescriptorsTest {
  @Test
  void descriptorSetMatchesTheProtoFiles() throws IOException {
    Set<FileDescriptor> files = new LinkedHashSet<>();
    Stream.of(
            com.google.rpc.Status.getDescriptor(),
            ReadRequest.getDescriptor(),
            ConsumeRequest.getDescriptor(),
            EraseRequest.getDescriptor(),
            CreateIndexRequest.getDescriptor())
        .forEach(message -> addAfterItsImports(message.getFile(), files));
    FileDescriptorSet.Builder expected = FileDescriptorSet.newBuilder();
    files.forEach(file -> expected.addFile(file.toProto().toBuilder().clearOptions()));
    Path stored = Checkout.file("client/python/src/varve_client").resolve("api.binpb");
    if ("accept".equals(System.getProperty("varve.api"))) {
      Files.write(stored, expected.build().toByteArray());
    }

    assertThat(Files.readAllBytes(stored))
        .withFailMessage("%s is outdated: add -Dvarve.test.jvmArgs=-Dvarve.api=accept", stored)
        .isEqualTo(expected.build().toByteArray());
  }

  private static void addAfterItsImports(FileDescriptor file, Set<FileDescriptor> files) {
    file.getDependencies().forEach(imported -> addAfterItsImports(imported, files));
    files.add(file);
  }
}
