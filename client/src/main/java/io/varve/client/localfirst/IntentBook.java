package io.varve.client.localfirst;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.varve.client.Bytes;
import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.json.EventJson;
import io.varve.sources.Intents;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The buffer's intents and their verdicts. It follows the client's source of verdicts as a fold,
 * and says which wishes show on top of a source. For the store thread only.
 */
final class IntentBook implements Fold<Boolean> {
  /** Of decided intents, the oldest beyond so many are forgotten. */
  private static final int MOST_DECIDED = 1_000;

  private static final ObjectMapper JSON = new ObjectMapper();

  /** A landed intent whose verdict may have been missed. */
  record Question(String id, long position) {}

  private final BufferStore store;
  private final String clientId;

  /** By their numbers in the file, which are in the order of their making. */
  private final TreeMap<Long, KeptIntent> kept = new TreeMap<>();

  private final Map<String, Long> numbers = new HashMap<>();
  private final Set<String> toAsk = new LinkedHashSet<>();
  private boolean changed;
  private boolean showsOtherwise;

  IntentBook(BufferStore store, String clientId) {
    this.store = store;
    this.clientId = clientId;
    store
        .intents()
        .forEach(
            (number, json) -> {
              KeptIntent intent = parse(json, KeptIntent.class);
              kept.put(number, intent);
              numbers.put(intent.id, number);
            });
    // A question that was open when the process ended is not in the file.
    reset();
  }

  String verdictSource() {
    return Intents.VERDICT_SOURCES + clientId;
  }

  boolean isEmpty() {
    return kept.isEmpty();
  }

  List<LocalIntent> all() {
    return kept.values().stream().map(KeptIntent::told).toList();
  }

  Optional<KeptIntent> find(String id) {
    return Optional.ofNullable(numbers.get(id)).map(kept::get);
  }

  /** Whether anything has changed since this was asked last. */
  boolean takeChanged() {
    boolean was = changed;
    changed = false;
    return was;
  }

  // --- making ---

  /** A new intent that is not kept yet. */
  static KeptIntent draft(NewEvent wish, String buildsOn) {
    KeptIntent intent = new KeptIntent();
    intent.id = UUID.randomUUID().toString();
    intent.type = wish.type();
    intent.createdMillis = System.currentTimeMillis();
    intent.buildsOn = buildsOn;
    intent.wish = EventJson.writeExactly(wish);
    return intent;
  }

  /** What is pushed for an intent. */
  NewEvent event(KeptIntent intent) {
    NewEvent wish = EventJson.read(intent.wish);
    JsonNode metadata =
        wish.metadata().isEmpty()
            ? JSON.createObjectNode()
            : parse(wish.metadata().toUtf8(), JsonNode.class);
    if (!(metadata instanceof ObjectNode object)) {
      throw new IllegalArgumentException("wish.metadata: an intent's is a JSON object");
    }
    if (!intent.buildsOn.isEmpty()) {
      object.put(Intents.BUILDS_ON, intent.buildsOn);
    }
    return wish.toBuilder()
        .source(Intents.SOURCES + clientId)
        .key("")
        .tombstone(false)
        .id(intent.id)
        .metadata(Bytes.utf8(object.toString()))
        .build();
  }

  void add(KeptIntent intent) {
    long number = kept.isEmpty() ? 1 : kept.lastKey() + 1;
    kept.put(number, intent);
    numbers.put(intent.id, number);
    save(intent);
  }

  void forget(String id) {
    Long number = numbers.remove(id);
    if (number != null) {
      kept.remove(number);
      store.clearIntent(number);
      changed = true;
      showsOtherwise = true;
    }
  }

  // --- what becomes of them ---

  private Optional<KeptIntent> pending(String id) {
    return find(id).filter(KeptIntent::isPending);
  }

  /** The log has a pushed intent. */
  void landed(String id, long position) {
    pending(id)
        .ifPresent(
            intent -> {
              intent.position = position;
              save(intent);
            });
  }

  /** The log has lost an intent, as in a restore. Returns what to push for it again. */
  Optional<NewEvent> lost(String id) {
    toAsk.remove(id);
    landed(id, 0);
    return pending(id).map(this::event);
  }

  void refused(String id, String reason) {
    pending(id)
        .ifPresent(
            intent -> {
              intent.reason = reason;
              decided(intent, LocalIntent.State.REFUSED);
            });
  }

  /** The gateway has answered a question. */
  void answered(String id, boolean isDecided, Optional<Event> verdict) {
    toAsk.remove(id);
    verdict.ifPresent(this::apply);
    pending(id)
        .filter(any -> isDecided)
        .ifPresent(intent -> decided(intent, LocalIntent.State.UNKNOWN));
  }

  Optional<Question> question() {
    toAsk.removeIf(id -> pending(id).isEmpty());
    return toAsk.stream()
        .flatMap(id -> pending(id).stream())
        .filter(intent -> intent.position > 0)
        .findFirst()
        .map(intent -> new Question(intent.id, intent.position));
  }

  /** Verdicts may have been missed. */
  @Override
  public void reset() {
    kept.values().stream().filter(KeptIntent::isPending).forEach(intent -> toAsk.add(intent.id));
  }

  @Override
  public void apply(Event verdict) {
    Optional<KeptIntent> of =
        pending(verdict.key())
            .or(
                () ->
                    kept.values().stream()
                        .filter(
                            one ->
                                one.isPending()
                                    && Intents.keyAt(one.position).equals(verdict.key()))
                        .findFirst());
    if (of.isEmpty()) {
      if (!Intents.isId(verdict.key())) {
        // Of an intent whose position has not been told yet.
        reset();
      }
      return;
    }
    KeptIntent intent = of.get();
    JsonNode data =
        parse(EventJson.json(verdict.data(), verdict.contentType()).orElse("{}"), JsonNode.class);
    intent.verdictPosition = verdict.position();
    intent.events = data.path("events").asInt();
    intent.reason = data.path("reason").asText();
    intent.details = data.has("details") ? data.get("details").toString() : "";
    decided(
        intent,
        verdict.type().equals(Intents.ACCEPTED)
            ? LocalIntent.State.ACCEPTED
            : LocalIntent.State.REFUSED);
  }

  /** Drops what erased verdicts have said. */
  void erased(ErasureNotice notice) {
    Set<Long> positions = Set.copyOf(notice.positions());
    // Versions of verdicts are not kept, but only the erasure of a whole source has upToVersion.
    long allBefore =
        notice.upToVersion() > 0 && notice.source().equals(verdictSource())
            ? notice.event().position()
            : 0;
    kept.values().stream()
        .filter(
            intent ->
                positions.contains(intent.verdictPosition)
                    || (intent.verdictPosition > 0 && intent.verdictPosition < allBefore))
        .map(intent -> intent.id)
        .toList()
        .forEach(this::forget);
  }

  private void decided(KeptIntent intent, LocalIntent.State state) {
    intent.state = state;
    save(intent);
    List<KeptIntent> decided = kept.values().stream().filter(one -> !one.isPending()).toList();
    decided.subList(0, Math.max(0, decided.size() - MOST_DECIDED)).forEach(one -> forget(one.id));
  }

  /** An event has come from the log. If it was decided for an intent, it takes the wish's place. */
  void came(Event event) {
    for (String tag : event.tags()) {
      if (tag.startsWith(Intents.TAG)) {
        find(tag.substring(Intents.TAG.length()))
            .filter(
                intent ->
                    !intent.wish.isEmpty()
                        && EventJson.read(intent.wish).source().equals(event.source()))
            .ifPresent(
                intent -> {
                  intent.replaced = true;
                  save(intent);
                });
      }
    }
  }

  // --- what shows ---

  /** Puts the wishes on top of the open sources, and drops those that have done their time. */
  void show(Map<String, SourceState<?>> open, boolean anyway) {
    if (!anyway && !showsOtherwise) {
      return;
    }
    Map<String, List<LocalEvent>> wishes = new HashMap<>();
    Set<String> takenBack = new HashSet<>();
    boolean waitsForASource = false;
    for (KeptIntent intent : kept.values()) {
      if (intent.state == LocalIntent.State.REFUSED || takenBack.contains(intent.buildsOn)) {
        takenBack.add(intent.id);
      }
      if (intent.wish.isEmpty()) {
        continue;
      }
      NewEvent wish = EventJson.read(intent.wish);
      SourceState<?> source = open.get(wish.source());
      boolean awaitsItsEvents =
          intent.state == LocalIntent.State.ACCEPTED
              && source != null
              && source.position() < intent.verdictPosition;
      if (!intent.replaced
          && !takenBack.contains(intent.id)
          && (intent.isPending() || awaitsItsEvents)) {
        waitsForASource |= awaitsItsEvents;
        wishes
            .computeIfAbsent(wish.source(), any -> new ArrayList<>())
            .add(
                new LocalEvent(
                    wish.toBuilder().id(intent.id).build(), Optional.empty(), clientId, "", 0));
      } else if (!intent.isPending()) {
        intent.wish = "";
        save(intent);
      }
    }
    open.forEach((name, source) -> source.wishes(wishes.getOrDefault(name, List.of())));
    showsOtherwise = waitsForASource;
  }

  private void save(KeptIntent intent) {
    store.intent(numbers.get(intent.id), JSON.valueToTree(intent).toString());
    changed = true;
    showsOtherwise = true;
  }

  private static <T> T parse(String json, Class<T> type) {
    try {
      return JSON.readValue(json, type);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(
          "not the JSON of an intent or a verdict: " + e.getOriginalMessage(), e);
    }
  }

  // --- as a fold, which keeps no event ---

  @Override
  public String kind() {
    return "verdicts";
  }

  @Override
  public boolean latestOnly() {
    return true;
  }

  @Override
  public OptionalLong oldestVersion() {
    return OptionalLong.empty();
  }

  @Override
  public String keptAs(Event event) {
    return "";
  }

  @Override
  public Boolean with(Collection<LocalEvent> overlay) {
    return true;
  }
}
