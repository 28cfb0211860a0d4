package io.varve.client;

import static io.varve.client.Scenario.texts;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Answer;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Claim;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Join;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.Verdict;
import io.varve.sources.Intents;
import io.varve.testing.Eventually;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Plays the steps of a {@link Scenario} that concern groups and intents. */
final class GroupSteps {
  private static final String DEVICE = "d";

  final FakeGroup group = new FakeGroup();

  private final FakeLog log;
  private final Scenario.Driver driver;
  private final Map<Long, List<RecordedEvent>> delivered = new HashMap<>();
  private FakeGroup.@Nullable Session session;
  private long headAtLastDelivery;

  GroupSteps(FakeLog log, Scenario.Driver driver) {
    this.log = log;
    this.driver = driver;
  }

  void step(String kind, JsonNode step) {
    JsonNode value = step.get(kind);
    switch (kind) {
      case "group" -> value.propertyNames().forEach(key -> set(key, value.get(key)));
      case "created" ->
          assertThat(
                  take("a new group", group.created)
                      .getFilter()
                      .getPrefixed()
                      .getSourcePrefixesList())
              .isEqualTo(texts(value));
      case "claims" -> checkClaims(numbers(value));
      case "join" -> join(numbers(value));
      case "add" -> add(value, "s", "T");
      case "deliver" -> deliver(value.asLong(), numbers(step.required("positions")));
      case "confirm" ->
          session().send(ConsumeResponse.newBuilder().addAllConfirmed(numbers(value)));
      case "late" -> session().send(ConsumeResponse.newBuilder().addAllLate(numbers(value)));
      case "cancel" -> session().send(ConsumeResponse.newBuilder().addAllCancelled(numbers(value)));
      case "cut" -> session().cut(ErrorCode.valueOf("ERROR_CODE_" + value.asString()));
      case "answer" -> checkAnswer(value.asString());
      case "renewed" ->
          Eventually.holds(step.toString(), () -> group.renewed.contains(value.asLong()));
      case "reports" -> checkReports(texts(value));
      case "appended" -> checkAppended(texts(value));
      case "intent" -> intent(step);
      default -> throw new IllegalArgumentException("no step begins with '" + kind + "': " + step);
    }
  }

  /** Fails if a consumer has done more than the steps expected. */
  void checkNothingElse() {
    if (session != null) {
      checkReports(List.of());
    }
    assertThat(group.answers).as("unexpected answers").isEmpty();
    assertThat(group.created).as("unexpected groups").isEmpty();
  }

  private void set(String key, JsonNode value) {
    switch (key) {
      case "ackTimeoutMs" -> group.ackTimeout = Duration.ofMillis(value.asLong());
      case "exists" -> group.exists = value.asBoolean();
      case "unavailable" -> group.unavailable.set(value.asInt());
      case "silent" -> session().silent = value.asBoolean();
      default -> throw new IllegalArgumentException("a group has no key '" + key + "'");
    }
  }

  private void checkClaims(List<Long> numbers) {
    Eventually.holds("a join", () -> !group.joining.isEmpty());
    Join join = group.joining.element().join;
    assertThat(join.getResumable()).as("resumable").isTrue();
    assertThat(join.getClaimsList())
        .as("the claims")
        .containsExactlyInAnyOrderElementsOf(numbers.stream().map(this::claim).toList());
  }

  private Claim claim(long number) {
    Claim.Builder claim = Claim.newBuilder().setDelivery(number).setLog("default");
    for (RecordedEvent event : Objects.requireNonNull(delivered.get(number))) {
      claim.addVersions(event.getSource().isEmpty() ? event.getPosition() : event.getVersion());
    }
    return claim.build();
  }

  private void join(List<Long> kept) {
    session = take("a join", group.joining);
    group.hasAdmitted = true;
    session.send(ConsumeResponse.newBuilder().setGroup(group.definition()).addAllKept(kept));
    session.sendHeartbeats();
  }

  private void add(JsonNode event, String defaultSource, String defaultType) {
    NewEvent.Builder added =
        NewEvent.newBuilder()
            .setSource(event.path("source").asString(defaultSource))
            .setType(event.path("type").asString(defaultType))
            .setId(event.path("id").asString())
            .addAllTags(texts(event.path("tags")))
            .setContentType(event.path("contentType").asString())
            .setData(bytes(event.path("data")))
            .setMetadata(bytes(event.path("metadata")));
    log.decide(Append.newBuilder().addEvents(added).build());
  }

  /** A string has one character per byte, so that it can hold malformed UTF-8. */
  private static ByteString bytes(JsonNode value) {
    return value.isString()
        ? ByteString.copyFrom(value.asString(), ISO_8859_1)
        : ByteString.copyFromUtf8(value.toString());
  }

  private void deliver(long number, List<Long> positions) {
    List<RecordedEvent> events = positions.stream().map(this::eventAt).toList();
    delivered.put(number, events);
    Eventually.holds("credit for delivery " + number, () -> session().credit.get() > 0);
    session().credit.decrementAndGet();
    headAtLastDelivery = log.head();
    Delivery.Builder delivery =
        Delivery.newBuilder()
            .setNumber(number)
            .setGroupId(group.id)
            .setLog("default")
            .setLogIdentity(log.identity)
            .setAttempt(1)
            .addAllEvents(events);
    session().send(ConsumeResponse.newBuilder().addDeliveries(delivery));
  }

  private RecordedEvent eventAt(long position) {
    RecordedEvent event = log.events().get((int) position - 1);
    return Intents.areIn(event.getSource())
        ? event.toBuilder()
            .setClientId(DEVICE)
            .setBufferId("b")
            .setClientSequence(event.getVersion())
            .build()
        : event;
  }

  private void intent(JsonNode step) {
    JsonNode intent = step.get("intent");
    if (intent.isObject()) {
      add(intent, Intents.SOURCES + DEVICE, "Wish");
    }
    long number = delivered.size() + 1L;
    deliver(number, List.of(intent.asLong(log.head())));
    checkAnswer(
        number
            + (step.has("fails") ? " REFUSE 0 " + step.get("fails").asString() : " ACKNOWLEDGE"));
    checkAppended(texts(step.path("appended")));
    session().send(ConsumeResponse.newBuilder().addConfirmed(number));
  }

  private void checkAnswer(String expected) {
    Answer answer = take("the answer " + expected, group.answers);
    String text = answer.getDelivery() + answer.getVerdict().name().replace("VERDICT_", " ");
    if (answer.getVerdict() != Verdict.VERDICT_ACKNOWLEDGE) {
      text += " " + answer.getHandled() + " " + answer.getError();
    }
    assertThat(text.strip()).as("the answer").matches(glob(expected));
  }

  private void checkReports(List<String> expected) {
    List<String> reports = new ArrayList<>();
    Eventually.holds(
        () -> "the reports " + reports + " instead of " + expected,
        () -> {
          reports.addAll(driver.perform(ScenarioPlayer.call("reports")));
          return reports.size() >= expected.size();
        });
    assertThat(reports).as("the reports").containsExactlyInAnyOrderElementsOf(expected);
  }

  private void checkAppended(List<String> expected) {
    // T0 is what OVERTAKE adds.
    List<String> appended =
        log.events().stream()
            .skip(headAtLastDelivery)
            .filter(event -> !event.getType().equals("T0"))
            .map(GroupSteps::describe)
            .toList();
    assertThat(appended)
        .as("the appended events")
        .zipSatisfy(expected, (event, pattern) -> assertThat(event).matches(glob(pattern)));
  }

  private static String describe(RecordedEvent event) {
    return Stream.of(
            event.getSource(),
            event.getType(),
            event.getKey(),
            String.join(" ", event.getTagsList()),
            event.getData().toStringUtf8())
        .filter(field -> !field.isEmpty())
        .collect(joining(" "));
  }

  private static Pattern glob(String pattern) {
    return Pattern.compile(Pattern.quote(pattern).replace("*", "\\E.*\\Q"), Pattern.DOTALL);
  }

  private static <T> T take(String what, Queue<T> queue) {
    return Eventually.value(what, Eventually.TIMEOUT, () -> Optional.ofNullable(queue.poll()));
  }

  private static List<Long> numbers(JsonNode array) {
    return texts(array).stream().map(Long::valueOf).toList();
  }

  private FakeGroup.Session session() {
    return Objects.requireNonNull(session, "no consumer has joined");
  }
}
