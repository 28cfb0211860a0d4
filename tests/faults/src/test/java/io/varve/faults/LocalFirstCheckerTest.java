package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.LocalFirstChecker.Client;
import io.varve.faults.LocalFirstChecker.Committed;
import io.varve.faults.LocalFirstChecker.Written;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LocalFirstCheckerTest {
  private final List<Committed> log =
      new ArrayList<>(
          List.of(
              new Committed(1, "a", "x", 1, "k1", "1"),
              new Committed(2, "b", "y", 1, "k1", "2"),
              new Committed(3, "a", "x", 2, "k2", "3"),
              new Committed(4, "b", "y", 2, "k2", "4")));
  private final Map<String, String> validState = Map.of("k1", "2", "k2", "4");

  @Test
  void acceptsValidHistory() {
    assertThat(check(validState)).isEmpty();
  }

  @Test
  void detectsDuplicateEvent() {
    log.add(new Committed(5, "a", "x", 2, "k2", "3"));
    assertThat(check(Map.of("k1", "2", "k2", "3"))).singleElement().asString().startsWith("twice:");
  }

  @Test
  void detectsReorderedEvents() {
    log.set(0, new Committed(1, "a", "x", 2, "k2", "3"));
    log.set(2, new Committed(3, "a", "x", 1, "k1", "1"));
    assertThat(check(validState)).anyMatch(finding -> finding.startsWith("twice:"));
  }

  @Test
  void detectsMissingEvent() {
    log.remove(2);
    assertThat(check(validState)).singleElement().asString().startsWith("missing:");
    log.remove(0);
    assertThat(check(validState)).anyMatch(finding -> finding.startsWith("missing:"));
  }

  @Test
  void detectsEventFromUnknownClient() {
    log.add(new Committed(5, "c", "z", 1, "k3", "5"));
    assertThat(check(Map.of("k1", "2", "k2", "4", "k3", "5")))
        .singleElement()
        .asString()
        .startsWith("invented:");
  }

  @Test
  void detectsAlteredPayload() {
    log.set(3, new Committed(4, "b", "y", 2, "k2", "9"));
    assertThat(check(Map.of("k1", "2", "k2", "9")))
        .singleElement()
        .asString()
        .startsWith("altered:");
  }

  @Test
  void detectsClientStateThatDiffersFromLog() {
    assertThat(check(Map.of("k1", "1", "k2", "4")))
        .hasSize(2)
        .allMatch(f -> f.startsWith("state:"));
    assertThat(check(Map.of("k1", "2"))).hasSize(2).allMatch(f -> f.startsWith("state:"));
  }

  @Test
  void expectsTombstoneToRemoveKey() {
    log.add(new Committed(5, "a", "x", 3, "k2", ""));
    List<Written> written = List.of(new Written(1, "k1", "1"), new Written(2, "k2", "3"));
    List<Written> more = new ArrayList<>(written);
    more.add(new Written(3, "k2", ""));
    Client two =
        new Client(
            "two",
            "b",
            "y",
            List.of(new Written(1, "k1", "2"), new Written(2, "k2", "4")),
            Map.of("k1", "2"),
            List.of());
    Client one = new Client("one", "a", "x", more, Map.of("k1", "2"), List.of());
    assertThat(LocalFirstChecker.check(List.of(one, two), log)).isEmpty();
    one = new Client("one", "a", "x", more, validState, List.of());
    assertThat(LocalFirstChecker.check(List.of(one, two), log))
        .singleElement()
        .asString()
        .startsWith("state: one");
  }

  @Test
  void reportsReappearanceOfReplacedEvent() {
    Client one =
        new Client(
            "one",
            "a",
            "x",
            List.of(new Written(1, "k1", "1"), new Written(2, "k2", "3")),
            validState,
            List.of("k1 went back"));
    log.removeIf(event -> event.clientId().equals("b"));
    assertThat(LocalFirstChecker.check(List.of(one), log)).anyMatch(f -> f.startsWith("came back"));
  }

  private List<String> check(Map<String, String> state) {
    return LocalFirstChecker.check(
        List.of(
            new Client(
                "one",
                "a",
                "x",
                List.of(new Written(1, "k1", "1"), new Written(2, "k2", "3")),
                state,
                List.of()),
            new Client(
                "two",
                "b",
                "y",
                List.of(new Written(1, "k1", "2"), new Written(2, "k2", "4")),
                state,
                List.of())),
        log);
  }
}
