package io.varve.client.localfirst;

import io.varve.client.localfirst.Gateways.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Pages through a source up to the log's head and applies the results. Pull thread only. */
final class PulledPages {

  private static final int MAX_EVENTS = 1_000;

  private final SyncContext sync;
  private int limit = MAX_EVENTS;

  /** A partly read snapshot, kept so that reading can resume after a failed page. */
  private record Begun(
      String source, UUID log, long asOf, String lastKey, List<Pulled.Recorded> events) {}

  private Optional<Begun> begun = Optional.empty();

  PulledPages(SyncContext sync) {
    this.sync = sync;
  }

  /** Reads all events after a position; returns false if the log identity changed. */
  boolean events(String source, long from) throws GatewayException, InterruptedException {
    return events(source, from, Optional.empty());
  }

  /** Reloads a source from its unexpired events; returns false if the log identity changed. */
  boolean reload(String source, boolean latestOnly) throws GatewayException, InterruptedException {
    if (latestOnly) {
      return latest(source);
    }
    sync.change(ledger -> {
      ledger.sources().reread(source);
      return true;
    });
    // Send "missing" only after the gateway has reported missing events: others may not support it.
    return events(source, 0, Optional.of(true));
  }

  private boolean events(String source, long from, Optional<Boolean> missing)
      throws GatewayException, InterruptedException {
    long after = from;
    boolean more = true;
    while (more) {
      ResponseParser.Page page =
          page(
              "/v1/events",
              query()
                  .add("source", source)
                  .add("after", after)
                  .add("missing", missing)
                  .add("limit", limit));
      long next = page.fields().number("next");
      more = page.fields().truth("more");
      if (next < after || (more && next == after)) {
        throw GatewayException.invalidAnswer(
            "the page after " + after + " has an invalid 'next': " + next);
      }
      List<Pulled> items = new ArrayList<>(page.events());
      items.add(new Pulled.UpTo(next, false));
      if (!take(page.fields().logIdentity(), source, items)) {
        return false;
      }
      after = next;
    }
    return true;
  }

  /** Reads the newest event of each key; returns false if the log identity changed. */
  boolean latest(String source) throws GatewayException, InterruptedException {
    Optional<UUID> log = sync.logIdentity();
    begun =
        begun.filter(earlier ->
            earlier.source().equals(source) && log.orElse(earlier.log()).equals(earlier.log()));
    List<Pulled.Recorded> events = begun.map(Begun::events).orElseGet(ArrayList::new);
    Optional<UUID> begunIn = log.or(() -> begun.map(Begun::log));
    Optional<Long> asOf = begun.map(Begun::asOf);
    Optional<String> afterKey = begun.map(Begun::lastKey);
    while (true) {
      ResponseParser.Page page =
          page(
              "/v1/latest",
              new Query()
                  .add("logIdentity", begunIn)
                  .add("source", source)
                  .add("afterKey", afterKey)
                  .add("asOf", asOf)
                  .add("limit", limit));
      events.addAll(page.events());
      long at = page.fields().number("asOf");
      if (!page.fields().truth("more")) {
        begun = Optional.empty();
        return take(page.fields().logIdentity(), source, List.of(new Pulled.Latest(events, at)));
      }
      asOf = Optional.of(at);
      String lastKey = page.fields().text("lastKey");
      if (afterKey.equals(Optional.of(lastKey))) {
        throw GatewayException.invalidAnswer("the page after key " + lastKey + " does not advance");
      }
      afterKey = Optional.of(lastKey);
      begun = Optional.of(new Begun(source, page.fields().logIdentity(), at, lastKey, events));
    }
  }

  private Query query() throws InterruptedException {
    return new Query().add("logIdentity", sync.logIdentity());
  }

  private ResponseParser.Page page(String path, Query query)
      throws GatewayException, InterruptedException {
    try {
      ResponseParser.Page page = ResponseParser.page(sync.gateways().get(path + query));
      limit = Math.min(MAX_EVENTS, limit + 1 + limit / 4);
      return page;
    } catch (GatewayException e) {
      if (e.mayBeTooLarge()) {
        limit = Math.max(1, limit / 2);
      } else {
        begun = Optional.empty();
      }
      throw e;
    }
  }

  private boolean take(UUID identity, String source, List<Pulled> items)
      throws GatewayException, InterruptedException {
    if (!sync.requireSameLog(identity)) {
      return false;
    }
    sync.take(identity, Set.of(source), items);
    return true;
  }
}
