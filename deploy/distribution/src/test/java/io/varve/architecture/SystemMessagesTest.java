package io.varve.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * The operating system translates its error messages. Only code that runs under the launcher, which
 * keeps them in English, may rely on them; everything else must use a type or an error code.
 */
class SystemMessagesTest {
  private static final Pattern PRODUCT =
      Pattern.compile("(?!tests/)(.*/src/main/|client/(local|python|typescript)/src/).*");

  /** Quoted text or a regular expression, in a line that is no comment. */
  private static final Pattern SYSTEM_MESSAGE =
      Pattern.compile(
          "^\\s*+(?![*#]|/[/*]).*[\"'`/].*((?i:no space left|quota exceeded|already in use"
              + "|connection (reset|refused|timed out)|reset by peer|broken pipe|too many open files"
              + "|no such file or|read-only file system|input/output error|no route to host"
              + "|network is unreachable|operation not permitted)|Permission denied)");

  @Test
  void onlyCommandsContainTheOperatingSystemsMessages() throws IOException {
    List<String> found = new ArrayList<>();
    for (Path file : Checkout.sources(Checkout.ROOT, "")) {
      String name = Checkout.ROOT.relativize(file).toString();
      if (PRODUCT.matcher(name).matches()
          && name.matches(".*\\.(java|m?js|tsx?|py)")
          && Files.readAllLines(file).stream().anyMatch(SYSTEM_MESSAGE.asPredicate())) {
        found.add(file.getFileName().toString());
      }
    }

    assertThat(found).containsExactlyInAnyOrder("StandardOutput.java", "TargetFullException.java");
  }
}
