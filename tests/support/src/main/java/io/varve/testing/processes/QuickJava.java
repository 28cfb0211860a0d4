package io.varve.testing.processes;

import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Programs;
import io.varve.testing.nodes.TestCluster;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Starts JVMs with the tests' class path and a class data sharing (CDS) archive. Tests start
 * hundreds of short-lived JVMs, whose time goes mostly into class loading.
 */
public final class QuickJava {
  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  /** Surefire runs tests from a manifest-only jar, and puts the real class path in a property. */
  private static final List<Path> ENTRIES =
      Stream.of(
              System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))
                  .split(File.pathSeparator))
          .map(entry -> Path.of(entry).toAbsolutePath())
          .filter(entry -> Files.isDirectory(entry) || entry.toString().endsWith(".jar"))
          .toList();

  private static final Path DIRECTORY = Path.of("target", "class-archive").toAbsolutePath();

  private static final String CLASS_PATH =
      ENTRIES.stream()
          .map(entry -> jar(entry).toString())
          .collect(Collectors.joining(File.pathSeparator));

  private static final List<String> FLAGS =
      List.of(
          // As in the launcher: otherwise the JVM warns in the program's output.
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          // A faster start, without full GCs, Flight Recorder and page faults.
          "-XX:MetaspaceSize=128m",
          "-Dio.netty.jfr.enabled=false",
          "-Dio.grpc.netty.shaded.io.netty.jfr.enabled=false",
          "-XX:+IgnoreUnrecognizedVMOptions",
          "-XX:+UseTransparentHugePages",
          "-Xlog:disable");

  private static @Nullable Path archive;

  private QuickJava() {}

  /** Returns a {@code java} command, to which the caller adds the main class and arguments. */
  public static synchronized List<String> command(List<String> flags) {
    if (archive == null) {
      archive = findOrMakeArchive();
    }
    return command("-XX:SharedArchiveFile=" + archive, flags);
  }

  private static List<String> command(String archiveFlag, List<String> flags) {
    List<String> command = new ArrayList<>(List.of(JAVA, archiveFlag));
    command.addAll(FLAGS);
    command.addAll(flags);
    command.addAll(List.of("-cp", CLASS_PATH));
    return command;
  }

  /** CDS archives only classes from jars, so each directory is packed into a jar. */
  private static Path jar(Path entry) {
    return Files.isDirectory(entry) ? DIRECTORY.resolve(ENTRIES.indexOf(entry) + ".jar") : entry;
  }

  /** Returns the archive that test processes share, building it if it is missing or stale. */
  private static Path findOrMakeArchive() {
    try (FileChannel lock =
        FileChannel.open(
            DIRECTORY.resolveSibling("class-archive.lock"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE)) {
      lock.lock();
      Path file = DIRECTORY.resolve(fingerprint() + ".jsa");
      if (!Files.exists(file)) {
        FileTrees.delete(DIRECTORY);
        Path draft = Files.createDirectory(DIRECTORY).resolve("draft");
        ENTRIES.stream().filter(Files::isDirectory).forEach(QuickJava::pack);
        List<String> rehearsal =
            command(
                "-XX:ArchiveClassesAtExit=" + draft,
                List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
        rehearsal.addAll(List.of(Rehearsal.class.getName(), DIRECTORY.resolve("data").toString()));
        Programs.run(rehearsal);
        Files.move(draft, file);
      }
      return file;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int fingerprint() throws IOException {
    List<Object> parts = new ArrayList<>(List.of(JAVA, CLASS_PATH));
    for (Path entry : ENTRIES) {
      try (Stream<Path> files = Files.walk(entry)) {
        parts.add(files.mapToLong(file -> file.toFile().lastModified()).sum());
      }
    }
    return parts.hashCode();
  }

  private static void pack(Path directory) {
    String[] arguments = {
      "--create", "--no-compress", "--file=" + jar(directory), "-C", directory.toString(), "."
    };
    if (ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, arguments) != 0) {
      throw new AssertionError("cannot pack " + directory);
    }
  }

  /** The CDS training run: starts nodes and runs a command, which exits the process. */
  static final class Rehearsal {
    private Rehearsal() {}

    public static void main(String[] arguments) throws Exception {
      new YAMLMapper().readTree("as: [a, configuration]");
      TestCluster cluster = TestCluster.whole(Path.of(arguments[0]), 3).start().awaitReady();
      NodeMain.varve(
          "append",
          "--source=s",
          "--type=T",
          "--data={}",
          "--deadline=60",
          "--target=" + cluster.target());
    }
  }
}
