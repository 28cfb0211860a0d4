package io.varve.client.internal.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFilesTest {

  private static final FileAttribute<?> OWNER_ONLY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  @TempDir Path directory;

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private List<String> names() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  @Test
  void replacesContentAndLeavesNoTemporaryFile() throws Exception {
    Path file = directory.resolve("a");
    DurableFiles.replace(file, bytes("the first and longer one"));
    DurableFiles.replace(file, bytes("the second"));
    assertThat(file).hasContent("the second");
    assertThat(names()).containsExactly("a");
  }

  @Test
  void overwritesTemporaryFileLeftByCrash() throws Exception {
    Path file = directory.resolve("a");
    Files.writeString(directory.resolve("a.next"), "half of something longer");
    DurableFiles.replace(file, bytes("whole"));
    assertThat(file).hasContent("whole");
    assertThat(names()).containsExactly("a");
  }

  @Test
  void appliesPermissionsDespiteStaleTemporaryFile() throws Exception {
    Path file = directory.resolve("a");
    Files.writeString(directory.resolve("a.next"), "readable by all");
    DurableFiles.replace(file, bytes("secret"), OWNER_ONLY);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @Test
  void failedWriteKeepsOldContent() throws Exception {
    Path file = directory.resolve("a");
    DurableFiles.replace(file, bytes("old"));
    Files.createDirectory(directory.resolve("a.next"));
    assertThatThrownBy(() -> DurableFiles.replace(file, bytes("new")))
        .isInstanceOf(IOException.class);
    assertThat(file).hasContent("old");
  }
}
