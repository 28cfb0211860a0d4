package bank;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Manual;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@VarveTest
@Isolated("replaces standard output")
class TutorialPageTest {
  private static final Path PAGE = Checkout.file("docs/java-tutorial.md");

  @ParameterizedTest
  @CsvSource({
    "java, java, bank/src, .java",
    "typescript, ts, bank-express/src, .ts",
    "python, python, bank-fastapi, .py"
  })
  void pageShowsEverySourceFileWhole(String language, String fence, String project, String suffix)
      throws IOException {
    List<String> sources = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Checkout.file("docs/examples/" + project))) {
      for (Path file : files.filter(one -> one.toString().endsWith(suffix)).toList()) {
        if (!file.toString().contains("/.venv/")) {
          sources.add(Files.readString(file).strip());
        }
      }
    }

    assertThat(Manual.blocks(Checkout.file("docs/" + language + "-tutorial.md"), fence))
        .map(String::strip)
        .containsExactlyInAnyOrderElementsOf(sources);
  }

  @Test
  void stepsPrintWhatThePageShows(EmbeddedVarve node) throws Exception {
    PrintStream console = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, UTF_8));
    try {
      Main.main(new String[] {node.target()});
    } finally {
      System.setOut(console);
    }

    // The node's log lines may come between them.
    assertThat(printed.toString(UTF_8).lines())
        .containsSubsequence(Manual.blocks(PAGE, "text").stream().flatMap(String::lines).toList());
  }
}
