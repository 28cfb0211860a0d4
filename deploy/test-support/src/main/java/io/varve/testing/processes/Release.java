package io.varve.testing.processes;

import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import net.bytebuddy.ByteBuddy;

/**
 * What a node runs: this version of Varve, a released one, or this one with a difference.
 *
 * @param name for people
 * @param distribution where a released one is; empty = this version
 * @param difference what this version is to do otherwise
 */
public record Release(String name, Optional<Path> distribution, Optional<NodeBug> difference) {

  /** This version. */
  public static final Release THIS = new Release("this", Optional.empty(), Optional.empty());

  /** This version, otherwise. */
  public static Release with(NodeBug difference) {
    return new Release(difference.name(), Optional.empty(), Optional.of(difference));
  }

  /** A released version, built from the repository's history if it has not been before. */
  public static Release of(String commit) {
    String directory =
        Programs.run(List.of(Checkout.file("deploy/released/build").toString(), commit))
            .lines()
            .reduce((line, next) -> next)
            .orElseThrow();
    return new Release(commit, Optional.of(Path.of(directory)), Optional.empty());
  }

  /** Replaces the program of a node that does not run. */
  public void install(NodeProcess node) {
    node.install(this::command);
  }

  private List<String> command(List<String> own) {
    List<String> command = new ArrayList<>(own);
    distribution.ifPresent(
        there ->
            command.set(
                command.indexOf("-cp") + 1,
                // Beside the program only what ties it to the test's life.
                String.join(
                    ":",
                    there.resolve("lib") + "/*",
                    home(NodeMain.class),
                    home(ByteBuddy.class))));
    difference.ifPresent(bug -> command.add(1, bug.jvmArg()));
    return command;
  }

  private static String home(Class<?> type) {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().getPath()).toString();
  }

  @Override
  public String toString() {
    return name;
  }
}
