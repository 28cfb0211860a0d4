package io.varve.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.MemoryBudget;
import io.varve.testing.Checkout;
import io.varve.testing.Elections;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs the scripted demo with a smaller history. CI runs the full one through the launcher. */
@Elections
class PlayTest {
  private static final int ORDERS = 150;

  @TempDir Path directory;

  @Tag("system")
  @Test
  void allStepsPassOnFirstRunAndOnJsonRerunWithSameData() throws Exception {
    String shown = play(Checkout.ROOT, false);

    assertThat(shown)
        .contains("✓ one event per commit and one per changed file: ")
        .contains("✓ Ada books it")
        .contains("✓ Grace tries the same a moment later and gets a conflict:")
        .contains("was expected not to exist and is at version 1")
        .contains("a retry on each node returns the original result")
        .contains("✓ 100 rounds with the same expected version: each time, one commits")
        .contains("is stopped while appends continue")
        .containsPattern("✓ node-\\d took over")
        .containsPattern("✓ all \\d+ heartbeats were committed and delivered exactly once")
        .contains("✓ tenant-birch has its own invoice-1")
        .contains("✓ the other request is rejected: AlreadyTaken {\"seat\":\"C5\"}")
        .contains("✓ the other gets PaymentTimedOut")
        .containsPattern("✓ VRV\\d{9} belongs to shipment-\\d+")
        .contains("All checks passed.")
        .doesNotContain("✗");
    assertThat(shown.lines().filter(line -> line.matches(" *✓ node-\\d: .* events, digest .*")))
        .hasSize(3);

    Path notARepository = directory;
    List<JsonNode> steps = play(notARepository, true).lines().map(PlayTest::json).toList();

    assertThat(steps).hasSize(14).allMatch(step -> step.get("held").asBoolean());
    assertThat(steps)
        .extracting(step -> step.get("step").asInt())
        .containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14);
    assertThat(steps.get(0).get("facts").toString())
        .contains("events from an earlier run are still there");
    assertThat(steps.get(1).get("facts")).isEmpty();
  }

  /** With only three orders, the step that reads order 17 must fail. */
  @Tag("integration")
  @Test
  void failedStepStopsDemoAndIsReported() throws Exception {
    ByteArrayOutputStream people = new ByteArrayOutputStream();
    ByteArrayOutputStream json = new ByteArrayOutputStream();

    assertThat(play(directory, 3, false, people)).isFalse();
    assertThat(play(directory, 3, true, json)).isFalse();

    assertThat(people.toString(StandardCharsets.UTF_8))
        .contains("    ✗ no event carries the tag order:17")
        .contains("Step 4 failed: Read one order's events")
        .doesNotContain("All checks passed");
    List<JsonNode> steps =
        json.toString(StandardCharsets.UTF_8).lines().map(PlayTest::json).toList();
    assertThat(steps)
        .extracting(step -> step.get("held").asBoolean())
        .containsExactly(true, true, true, false);
    assertThat(steps.get(3).get("failure").asString()).contains("order:17");
  }

  private String play(Path home, boolean json) throws InterruptedException {
    ByteArrayOutputStream shown = new ByteArrayOutputStream();
    boolean held = play(home, ORDERS, json, shown);
    String text = shown.toString(StandardCharsets.UTF_8);
    assertThat(held).as(text).isTrue();
    return text;
  }

  private boolean play(Path home, int orders, boolean json, ByteArrayOutputStream shown)
      throws InterruptedException {
    return Play.run(
        new Play.Setting(
            Optional.of(directory.resolve("data")),
            Optional.empty(),
            false,
            home,
            orders,
            MemoryBudget.embedded()),
        new PrintStream(shown, true, StandardCharsets.UTF_8),
        json,
        stop -> {});
  }

  private static JsonNode json(String line) {
    try {
      return new JsonMapper().readTree(line);
    } catch (JacksonException e) {
      throw new AssertionError(line, e);
    }
  }
}
