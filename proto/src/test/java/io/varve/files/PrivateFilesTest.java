package io.varve.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PrivateFilesTest {
  private static final int OTHERS = 07;

  @TempDir Path root;

  private static int mode(Path path) throws IOException {
    return (int) Files.getAttribute(path, "unix:mode") & 07777;
  }

  @ParameterizedTest
  @ValueSource(strings = {"parent/data", "parent/data/.", "./parent/./data"})
  void newDirectoryExcludesOthersAndKeepsUmaskAndSetgid(String name) throws IOException {
    Files.setAttribute(root, "unix:mode", 02775);
    int usual = mode(Files.createDirectory(root.resolve("usual")));

    PrivateFiles.createDirectory(root.resolve(name));

    assertThat(mode(root.resolve("parent/data"))).isEqualTo(usual & ~OTHERS);
    assertThat(mode(root.resolve("parent"))).isEqualTo(usual);
  }

  @Test
  void existingDirectoryKeepsItsModeAndMayBeALink() throws IOException {
    Path existing = Files.createDirectory(root.resolve("existing"));
    Files.setAttribute(existing, "unix:mode", 0755);
    Path link = Files.createSymbolicLink(root.resolve("link"), existing);

    PrivateFiles.createDirectory(existing);
    PrivateFiles.createDirectory(link);
    PrivateFiles.createDirectory(link.resolve("data"));

    assertThat(mode(existing)).isEqualTo(0755);
    assertThat(mode(existing.resolve("data")) & OTHERS).isZero();
  }

  @Test
  void fileInPlaceOfTheDirectoryIsRejected() throws IOException {
    Path file = Files.createFile(root.resolve("file"));

    assertThatThrownBy(() -> PrivateFiles.createDirectory(file))
        .isInstanceOf(FileAlreadyExistsException.class);
  }

  @Test
  void fileSystemWithoutPosixPermissionsGetsNoMode() throws IOException {
    try (FileSystem zip =
        FileSystems.newFileSystem(root.resolve("a.zip"), Map.of("create", "true"))) {
      Path data = zip.getPath("/parent/data");

      PrivateFiles.createDirectory(data);

      // Windows would reject a mode; a ZIP file records it.
      assertThat(Files.getAttribute(data, "zip:permissions")).isNull();
    }
  }
}
