package io.varve.client.localfirst;

import io.varve.client.Bytes;
import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.Json;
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
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tracks the buffer's intents and verdicts. Acts as the fold of the client's verdict source, and
 * decides which intents' optimistic events overlay each source. Store thread only.
 */
final class IntentTracker implements Fold<Boolean> {
  /** How many decided intents are kept; the oldest are dropped first. */
  private static final int MAX_DECIDED = 1_000;

  /** A committed intent whose verdict may have been missed. */
  record Question(String id, long position) {}

  private final BufferStore store;
  private final String clientId;

  /** Keyed by storage number, which follows creation order. */
  private final TreeMap<Long, StoredIntent> kept = new TreeMap<>();

  private final Map<String, Long> numbers = new HashMap<>();
  private final Set<String> toAsk = new LinkedHashSet<>();
  private boolean changed;
  private boolean overlayStale;

  IntentTracker(BufferStore store, String clientId) {
    this.store = store;
    this.clientId = clientId;
    store
        .intents()
        .forEach((number, json) -> {
          StoredIntent intent = parse(json, StoredIntent.class);
          kept.put(number, intent);
          numbers.put(intent.id, number);
        });
    // Outstanding verdict lookups are not persisted, so schedule them again.
    reset();
  }

  String verdictSource() {
    return Intents.VERDICT_SOURCES + clientId;
  }

  boolean isEmpty() {
    return kept.isEmpty();
  }

  List<LocalIntent> all() {
    return kept.values().stream().map(StoredIntent::snapshot).toList();
  }

  Optional<StoredIntent> find(String id) {
    return Optional.ofNullable(numbers.get(id)).map(kept::get);
  }

  /** Returns and clears the changed flag. */
  boolean takeChanged() {
    boolean was = changed;
    changed = false;
    return was;
  }

  // --- creation ---

  /** Creates an intent without storing it. */
  static StoredIntent draft(NewEvent optimistic, String buildsOn) {
    StoredIntent intent = new StoredIntent();
    intent.id = UUID.randomUUID().toString();
    intent.type = optimistic.type();
    intent.createdMillis = System.currentTimeMillis();
    intent.buildsOn = buildsOn;
    intent.wish = EventJson.writeExactly(optimistic);
    return intent;
  }

  /** Returns the event to push for an intent. */
  NewEvent event(StoredIntent intent) {
    NewEvent optimistic = EventJson.read(intent.wish);
    JsonNode metadata =
        optimistic.metadata().isEmpty()
            ? Json.MAPPER.createObjectNode()
            : parse(optimistic.metadata().toUtf8(), JsonNode.class);
    if (!(metadata instanceof ObjectNode object)) {
      throw new IllegalArgumentException("an intent's metadata must be a JSON object");
    }
    if (!intent.buildsOn.isEmpty()) {
      object.put(Intents.BUILDS_ON, intent.buildsOn);
    }
    return optimistic.toBuilder()
        .source(Intents.SOURCES + clientId)
        .key("")
        .tombstone(false)
        .id(intent.id)
        .metadata(Bytes.utf8(Json.MAPPER.writeValueAsString(object)))
        .build();
  }

  void add(StoredIntent intent) {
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
      overlayStale = true;
    }
  }

  // --- outcomes ---

  private Optional<StoredIntent> pending(String id) {
    return find(id).filter(StoredIntent::isPending);
  }

  /** Records the position at which an intent committed. */
  void committed(String id, long position) {
    pending(id)
        .ifPresent(intent -> {
          intent.position = position;
          save(intent);
        });
  }

  /** Handles an intent that the log has lost, as in a restore. Returns the event to push again. */
  Optional<NewEvent> lost(String id) {
    toAsk.remove(id);
    committed(id, 0);
    return pending(id).map(this::event);
  }

  void refused(String id, String reason) {
    pending(id)
        .ifPresent(intent -> {
          intent.reason = reason;
          decided(intent, LocalIntent.State.REFUSED);
        });
  }

  /** Applies the result of a verdict lookup. */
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

  /** Schedules a lookup for every pending intent, because verdicts may have been missed. */
  @Override
  public void reset() {
    kept.values().stream().filter(StoredIntent::isPending).forEach(intent -> toAsk.add(intent.id));
  }

  @Override
  public void apply(Event verdict) {
    Optional<StoredIntent> of =
        pending(verdict.key())
            .or(() ->
                kept.values().stream()
                    .filter(
                        one -> one.isPending() && Intents.keyAt(one.position).equals(verdict.key()))
                    .findFirst());
    if (of.isEmpty()) {
      if (!Intents.isId(verdict.key())) {
        // The verdict is keyed by a position that no push response has reported yet.
        reset();
      }
      return;
    }
    StoredIntent intent = of.get();
    JsonNode data =
        parse(EventJson.json(verdict.data(), verdict.contentType()).orElse("{}"), JsonNode.class);
    intent.verdictPosition = verdict.position();
    intent.events = data.path("events").asInt(0);
    intent.reason = data.path("reason").asString("");
    intent.details = data.has("details") ? Json.MAPPER.writeValueAsString(data.get("details")) : "";
    decided(
        intent,
        verdict.type().equals(Intents.ACCEPTED)
            ? LocalIntent.State.ACCEPTED
            : LocalIntent.State.REFUSED);
  }

  /** Drops the intents whose verdicts were erased. */
  void erased(ErasureNotice notice) {
    Set<Long> positions = Set.copyOf(notice.positions());
    // Verdict versions are not stored, but upToVersion is set only if a whole source is erased.
    long allBefore =
        notice.upToVersion() > 0 && notice.source().equals(verdictSource())
            ? notice.event().position()
            : 0;
    kept.values().stream()
        .filter(intent ->
            positions.contains(intent.verdictPosition)
                || (intent.verdictPosition > 0 && intent.verdictPosition < allBefore))
        .map(intent -> intent.id)
        .toList()
        .forEach(this::forget);
  }

  private void decided(StoredIntent intent, LocalIntent.State state) {
    intent.state = state;
    save(intent);
    List<StoredIntent> decided = kept.values().stream().filter(one -> !one.isPending()).toList();
    decided.subList(0, Math.max(0, decided.size() - MAX_DECIDED)).forEach(one -> forget(one.id));
  }

  /**
   * Handles a pulled event: if it results from an intent, it replaces that intent's optimistic
   * event.
   */
  void came(Event event) {
    for (String tag : event.tags()) {
      if (tag.startsWith(Intents.TAG)) {
        find(tag.substring(Intents.TAG.length()))
            .filter(intent ->
                !intent.wish.isEmpty()
                    && EventJson.read(intent.wish).source().equals(event.source()))
            .ifPresent(intent -> {
              intent.replaced = true;
              save(intent);
            });
      }
    }
  }

  // --- overlay ---

  /** The accepted intents whose events have not been pulled yet, by source. */
  Map<String, List<StoredIntent>> acceptedWithOverlay() {
    return kept.values().stream()
        .filter(intent -> intent.state == LocalIntent.State.ACCEPTED && !intent.wish.isEmpty())
        .collect(Collectors.groupingBy(intent -> EventJson.read(intent.wish).source()));
  }

  void dropOverlay(StoredIntent intent) {
    intent.wish = "";
    save(intent);
  }

  /** Overlays the optimistic events on the open sources, and drops those no longer needed. */
  void show(Map<String, LocalSourceState<?>> open, boolean anyway) {
    if (!anyway && !overlayStale) {
      return;
    }
    Map<String, List<LocalEvent>> overlays = new HashMap<>();
    Set<String> takenBack = new HashSet<>();
    boolean waitsForASource = false;
    for (StoredIntent intent : kept.values()) {
      if (intent.state == LocalIntent.State.REFUSED || takenBack.contains(intent.buildsOn)) {
        takenBack.add(intent.id);
      }
      if (intent.wish.isEmpty()) {
        continue;
      }
      NewEvent optimistic = EventJson.read(intent.wish);
      boolean awaitsItsEvents =
          intent.state == LocalIntent.State.ACCEPTED
              && store
                  .source(optimistic.source())
                  .filter(source -> source.position() < intent.verdictPosition)
                  .isPresent();
      if (!intent.replaced
          && !takenBack.contains(intent.id)
          && (intent.isPending() || awaitsItsEvents)) {
        waitsForASource |= awaitsItsEvents && open.containsKey(optimistic.source());
        overlays
            .computeIfAbsent(optimistic.source(), any -> new ArrayList<>())
            .add(
                new LocalEvent(
                    optimistic.toBuilder().id(intent.id).build(),
                    Optional.empty(),
                    clientId,
                    "",
                    0));
      } else if (!intent.isPending()) {
        dropOverlay(intent);
      }
    }
    open.forEach((name, source) -> source.overlays(overlays.getOrDefault(name, List.of())));
    overlayStale = waitsForASource;
  }

  private void save(StoredIntent intent) {
    store.intent(numbers.get(intent.id), Json.MAPPER.valueToTree(intent).toString());
    changed = true;
    overlayStale = true;
  }

  private static <T> T parse(String json, Class<T> type) {
    try {
      return Json.MAPPER.readValue(json, type);
    } catch (JacksonException e) {
      throw new IllegalArgumentException(
          "invalid JSON for an intent or a verdict: " + e.getOriginalMessage(), e);
    }
  }

  // --- Fold implementation; stores no events ---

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
