package io.varve.faults;

import io.varve.cli.Varve;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testkit.EmbeddedVarve;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Starts Java processes with the tests' class path, from an archive of the classes that they load.
 * Tests start hundreds, and loading classes is most of what a short one does.
 */
public final class QuickJava {
  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  /** Surefire starts tests from a jar that only names the class path, and tells the path itself. */
  private static final List<File> ENTRIES =
      Stream.of(
              System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))
                  .split(File.pathSeparator))
          .map(entry -> new File(entry).getAbsoluteFile())
          .toList();

  private static final List<File> JARS =
      ENTRIES.stream().filter(entry -> entry.getName().endsWith(".jar")).toList();

  /** An archive is of jars, which must stand first. */
  private static final String CLASS_PATH =
      path(Stream.concat(JARS.stream(), ENTRIES.stream().filter(File::isDirectory)));

  private QuickJava() {}

  /** A command that lacks only its main class and arguments. */
  public static List<String> command(List<String> flags) {
    List<String> command = new ArrayList<>(List.of(JAVA, "-XX:SharedArchiveFile=" + archive()));
    command.addAll(flags);
    command.addAll(List.of("-cp", CLASS_PATH));
    return command;
  }

  private static String path(Stream<File> entries) {
    return entries.map(File::toString).collect(Collectors.joining(File.pathSeparator));
  }

  /** Made by the first test process that asks, and again when a jar has changed. */
  private static synchronized Path archive() {
    Path directory = Path.of("target", "class-archive").toAbsolutePath();
    Path archive =
        directory.resolve(
            Objects.hash(JAVA, JARS, JARS.stream().map(File::lastModified).toList()) + ".jsa");
    try (FileChannel lock =
        FileChannel.open(
            directory.resolveSibling("class-archive.lock"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE)) {
      lock.lock();
      if (!Files.exists(archive)) {
        FileTrees.delete(directory);
        Path classes = Files.createDirectory(directory).resolve("classes");
        Path draft = directory.resolve("draft");
        Programs.run(
            List.of(
                JAVA,
                "-XX:TieredStopAtLevel=1",
                "-XX:DumpLoadedClassList=" + classes,
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                CLASS_PATH,
                QuickJava.class.getName()));
        Programs.run(
            List.of(
                JAVA,
                "-Xshare:dump",
                "-XX:SharedClassListFile=" + classes,
                "-XX:SharedArchiveFile=" + draft,
                "-cp",
                path(JARS.stream())));
        Files.move(draft, archive);
      }
      return archive;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Loads what a node, a gateway and a command need; the command ends the process. */
  public static void main(String[] arguments) {
    try (EmbeddedVarve node = EmbeddedVarve.start()) {
      Gateway.start(GatewayConfig.of(List.of(node.target()), IdentityOptions.open())).close();
      Varve.main(
          new String[] {
            "append",
            "--source=s",
            "--type=T",
            "--data={}",
            "--deadline=60",
            "--target=" + node.target()
          });
    }
  }
}
