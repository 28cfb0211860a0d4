package io.varve.foreign;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Markdown;
import io.varve.testing.ProgramRun;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the client that docs/other-languages.md builds, as it stands there, against three nodes. Its
 * first append loses its answer, and its first acknowledgement is lost with its stream.
 */
@Tag("system")
class PythonClientTest {
  private static final Path PAGE = Checkout.file("docs/other-languages.md");

  /** Follows the page's first block. Its timeout is for a machine that nothing else keeps busy. */
  private static final String FAULTS =
      """
      TIMEOUT = 60
      real_append, real_consume = log.Append, groups.Consume

      def lose_answer(request, timeout):
          log.Append = real_append
          real_append(request, timeout=timeout)
          return log.GetHead(log_pb.GetHeadRequest(), timeout=-1)

      def lose_acknowledgement(requests):
          groups.Consume = real_consume
          calls = queue.Queue()
          def until_the_first_answer():
              yield next(requests)
              next(requests)
              calls.get().cancel()
          call = real_consume(until_the_first_answer())
          calls.put(call)
          return call

      log.Append, groups.Consume = lose_answer, lose_acknowledgement
      """;

  @TempDir Path directory;

  @Test
  void theDocumentedClientWorks() throws Exception {
    List<String> program = new ArrayList<>(Markdown.blocks(PAGE, "python"));
    program.add(1, FAULTS);
    Files.writeString(directory.resolve("client.py"), String.join("\n", program));

    ProgramRun run;
    try (TestCluster cluster = TestCluster.whole(directory.resolve("data"), 3)) {
      cluster.start().awaitReady();
      run =
          ProgramRun.of(
              directory,
              Eventually.TIMEOUT,
              "env",
              "PROTOS=" + Checkout.file("proto/src/main/protobuf"),
              "TARGETS=" + cluster.target(),
              "sh",
              "-ec",
              Markdown.blocks(PAGE, "sh").get(0) + "/usr/bin/python3 client.py");
    }

    assertThat(run.exit()).as(run.output()).isZero();
    assertThat(run.output().lines())
        .containsExactly(
            "account-9 is at version 1, replayed=True",
            "conflict: found version 1, a AccountOpened",
            "INVALID_ARGUMENT: append.events[0].source: an event needs a source",
            "read AccountOpened v1 {\"owner\":\"Ada\"}",
            "found 1 in Oslo",
            "followed AccountOpened v1",
            "caught up",
            "followed AccountClosed v2",
            "handled AccountOpened, done before=False",
            "joining again after CANCELLED",
            "handled AccountOpened, done before=True",
            "handled AccountClosed, done before=False");
  }
}
