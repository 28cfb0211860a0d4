package io.varve.testing.processes;

import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import io.varve.testing.Releases;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import net.bytebuddy.ByteBuddy;

/**
 * The version that a node runs: this build, the previous release, or this build with a seeded bug.
 *
 * @param name the display name
 * @param distribution the release's directory; empty for this build
 * @param difference the bug to seed into this build
 */
public record Release(String name, Optional<Path> distribution, Optional<NodeBug> difference) {

  /** The current build. */
  public static final Release THIS = new Release("this", Optional.empty(), Optional.empty());

  /** Returns the current build with a seeded bug. */
  public static Release with(NodeBug difference) {
    return new Release(difference.name(), Optional.empty(), Optional.of(difference));
  }

  /** Returns the previous release, building it from the Git history on first use. */
  public static Release previous() {
    String commit = Releases.previousCommit();
    String directory =
        Programs.run(List.of(Checkout.file("tests/released/build").toString(), commit))
            .lines()
            .reduce((line, next) -> next)
            .orElseThrow();
    return new Release(commit, Optional.of(Path.of(directory)), Optional.empty());
  }

  /** Makes a stopped node run this version from its next start. */
  public void install(NodeProcess node) {
    node.install(this::command);
  }

  private List<String> command(List<String> own) {
    List<String> command = new ArrayList<>(own);
    distribution.ifPresent(there ->
        command.set(
            command.indexOf("-cp") + 1,
            // Add only NodeMain and its dependency to the release's class path.
            String.join(
                ":", there.resolve("lib") + "/*", home(NodeMain.class), home(ByteBuddy.class))));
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
