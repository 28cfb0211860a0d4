package io.varve.statemachine.store.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.store.LogStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/** A process loads the library only once, so each test starts its own JVM. */
class NativeLibraryTest {

  private static final int KILLED = 137;

  @TempDir private Path directory;
  private Path temporary = Path.of("");
  private Path store = Path.of("");

  @BeforeEach
  void createDirectories() throws IOException {
    temporary = Files.createDirectory(directory.resolve("tmp"));
    store = directory.resolve("store");
  }

  @Test
  @Tag("integration")
  void killedProcessLeavesNoUnpackedLibrary() throws Exception {
    assertThat(openAndDie("-Djava.io.tmpdir=" + temporary)).endsWith("open\n");

    assertThat(files(temporary)).isEmpty();
    assertThat(files(store)).isNotEmpty().noneMatch(file -> file.contains("rocksdbjni"));
  }

  @Test
  @Tag("integration")
  void partiallyUnpackedLibraryIsReplaced() throws Exception {
    Files.createDirectory(store);
    Files.writeString(
        store.resolve(Environment.getJniLibraryFileName("rocksdbjni")), "half a library");

    assertThat(openAndDie("-Djava.io.tmpdir=" + temporary)).endsWith("open\n");

    assertThat(files(store)).noneMatch(file -> file.contains("rocksdbjni"));
  }

  @Test
  void installedLibraryIsNotUnpacked() throws Exception {
    Path installed = Files.createDirectory(directory.resolve("installed"));
    String name = Environment.getJniLibraryFileName("rocksdb");
    try (InputStream packed = RocksDB.class.getClassLoader().getResourceAsStream(name)) {
      Files.copy(packed, installed.resolve(name));
    }

    // Unpacking would fail, since these directories do not exist.
    assertThat(
            openAndDie(
                "-Djava.library.path=" + installed,
                "-Djava.io.tmpdir=" + directory.resolve("missing"),
                "-Dtest.unpackIn=" + directory.resolve("missing")))
        .endsWith("open\n");
  }

  @Test
  void loadFailureReportsEveryAttemptedLocation() throws Exception {
    Path missing = directory.resolve("missing");

    assertThat(openAndDie("-Djava.io.tmpdir=" + missing, "-Dtest.unpackIn=" + directory + "/no"))
        .contains("RocksDB's native library cannot be loaded: ")
        .contains("NoSuchFileException: " + directory + "/no/")
        .contains("NoSuchFileException: " + missing + "/")
        .contains("java.library.path")
        .contains("noexec");
  }

  /** Opens a store in a child process that then halts as if killed, and returns its output. */
  private String openAndDie(String... flags) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(flags));
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), Opener.class.getName(), "" + store));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(KILLED);
    return output;
  }

  private static List<String> files(Path root) throws IOException {
    try (Stream<Path> paths = Files.walk(root)) {
      return paths.filter(path -> !path.equals(root)).map(Path::toString).toList();
    }
  }

  /** The child process's main class. */
  static final class Opener {

    private Opener() {}

    public static void main(String[] args) {
      try {
        String unpackIn = System.getProperty("test.unpackIn");
        if (unpackIn != null) {
          NativeLibrary.load(Path.of(unpackIn));
        }
        LogStore.open(Path.of(args[0]), StoreOptions.defaults());
        System.out.println("open");
      } catch (RuntimeException e) {
        System.out.println(e.getMessage());
      }
      // Like SIGKILL, this skips shutdown hooks.
      Runtime.getRuntime().halt(KILLED);
    }
  }
}
