package io.varve.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.node.ObjectNode;

/**
 * Checks the Java client against {@code client/scenarios}, and that the scenarios detect faulty
 * clients.
 */
@Tag("integration")
class ScenariosTest {

  @ParameterizedTest
  @MethodSource("io.varve.client.Scenario#all")
  void javaClientPassesScenario(Scenario scenario) throws Exception {
    try (JavaDriver driver = new JavaDriver(UnaryOperator.identity())) {
      ScenarioPlayer.play(scenario, driver);
    }
  }

  @Test
  void detectsNewAppendIdAfterLostResponse() throws IOException {
    assertDetected(
        "an append whose answer is lost lands once",
        builder -> builder.retry(RetryPolicy.none()),
        client ->
            call -> {
              List<String> results = client.perform(call);
              return results.contains("OUTCOME_UNKNOWN") ? client.perform(call) : results;
            },
        "appended 2");
  }

  @Test
  void detectsNewAppendIdAfterRejection() throws IOException {
    assertDetected(
        "an overloaded leader keeps its callers",
        builder -> builder.retry(RetryPolicy.none()),
        ScenariosTest::retryingImmediately,
        "the append ids of 'one'");
  }

  @Test
  void detectsReadTruncatedByBrokenStream() throws IOException {
    assertDetected(
        "a read goes on behind each cut",
        builder -> builder.retry(RetryPolicy.none()),
        client -> call -> client.perform(call).stream().filter(one -> one.matches("\\d+")).toList(),
        "\"read\"");
  }

  @Test
  void detectsSubscriptionRestartingFromFirstEvent() throws IOException {
    assertDetected(
        "a subscription goes on behind each cut",
        UnaryOperator.identity(),
        client ->
            call -> {
              if (call.has("count")) {
                client.perform(((ObjectNode) call).deepCopy().put("call", "subscribe"));
              }
              return client.perform(call);
            },
        "\"count\":3");
  }

  @Test
  void detectsClientIgnoringNewMembers() throws IOException {
    assertDetected(
        "a client goes on when all nodes that it was started with are gone",
        builder -> builder.learnAddresses(false).retry(RetryPolicy.none()),
        client -> client,
        "UNAVAILABLE");
  }

  private static Scenario.Driver retryingImmediately(Scenario.Driver client) {
    return call -> {
      List<String> results = client.perform(call);
      while (results.contains("OVERLOADED")) {
        results = client.perform(call);
      }
      return results;
    };
  }

  private static void assertDetected(
      String name,
      UnaryOperator<VarveClient.Builder> settings,
      Function<Scenario.Driver, Scenario.Driver> fault,
      String finding)
      throws IOException {
    Scenario scenario =
        Scenario.all().stream().filter(one -> one.name().equals(name)).findFirst().orElseThrow();
    try (JavaDriver driver = new JavaDriver(settings)) {
      assertThatThrownBy(() -> ScenarioPlayer.play(scenario, fault.apply(driver)))
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining(finding);
    }
  }
}
