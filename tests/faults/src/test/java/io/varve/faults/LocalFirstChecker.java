package io.varve.faults;

import com.google.errorprone.annotations.FormatMethod;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Checks the writes and final states of local-first clients against the final log.
 *
 * <ul>
 *   <li>The log has exactly the sequence numbers that each client assigned, once and in order.
 *   <li>Each event equals the one appended under its sequence number.
 *   <li>Each client's state has the last event of each key by position, unless that is a tombstone.
 *   <li>No replaced event reappeared in a client's view ({@link ViewOrderChecker}).
 * </ul>
 */
final class LocalFirstChecker {
  private static final int MAX_FINDINGS_OF_A_KIND = 5;

  /**
   * An event as its client appended it.
   *
   * @param number its sequence number in the buffer, from 1
   * @param key its key
   * @param data its payload as compact JSON; empty for a tombstone
   */
  record Written(long number, String key, String data) {}

  /**
   * A client's final state.
   *
   * @param name the name used in findings
   * @param written its events for this source only, in order
   * @param state the payloads in its view, by key
   * @param cameBack the findings of {@link ViewOrderChecker}
   */
  record Client(
      String name,
      String clientId,
      String bufferId,
      List<Written> written,
      Map<String, String> state,
      List<String> cameBack) {}

  /** The relevant fields of a committed event; {@code data} is empty for a tombstone. */
  record Committed(
      long position, String clientId, String bufferId, long number, String key, String data) {}

  private final List<String> findings = new ArrayList<>();
  private final Map<String, Integer> kinds = new HashMap<>();

  private LocalFirstChecker() {}

  /**
   * Returns up to five violations of each kind; empty if the history is valid.
   *
   * @param clients all clients that appended to the source, with no events pending
   * @param log the source's events, in log order
   */
  static List<String> check(List<Client> clients, List<Committed> log) {
    LocalFirstChecker checker = new LocalFirstChecker();
    checker.checkNumbers(clients, log);
    checker.checkStates(clients, log);
    return checker.findings;
  }

  private void checkNumbers(List<Client> clients, List<Committed> log) {
    Map<String, List<Committed>> byBuffer = new LinkedHashMap<>();
    for (Committed event : log) {
      byBuffer
          .computeIfAbsent(event.clientId() + "/" + event.bufferId(), key -> new ArrayList<>())
          .add(event);
    }
    for (Client client : clients) {
      List<Committed> committed =
          Optional.ofNullable(byBuffer.remove(client.clientId() + "/" + client.bufferId()))
              .orElse(List.of());
      int next = 0;
      long last = 0;
      for (Committed event : committed) {
        if (event.number() <= last) {
          found(
              "twice: number %d of %s is at position %d",
              event.number(), client.name(), event.position());
          continue;
        }
        last = event.number();
        int before = next;
        while (next < client.written().size() && client.written().get(next).number() < last) {
          next++;
        }
        if (next > before) {
          found(
              "missing: %d to %d of %s are not before position %d",
              client.written().get(before).number(), last - 1, client.name(), event.position());
        }
        next++;
        compare(client, event);
      }
      if (next != client.written().size()) {
        found(
            "missing: %s appended %d, and %d landed", client.name(), client.written().size(), next);
      }
    }
    byBuffer.forEach((buffer, events) ->
        found("invented: %d events of %s, which is nobody's", events.size(), buffer));
  }

  private void compare(Client client, Committed event) {
    Optional<Written> written =
        client.written().stream().filter(one -> one.number() == event.number()).findFirst();
    if (written.isEmpty()) {
      found("invented: %s never gave out number %d", client.name(), event.number());
    } else if (!written.get().key().equals(event.key())
        || !written.get().data().equals(event.data())) {
      found(
          "altered: number %d of %s: %s became %s",
          event.number(), client.name(), written.get(), event);
    }
  }

  private void checkStates(List<Client> clients, List<Committed> log) {
    Map<String, String> newest = new TreeMap<>();
    for (Committed event : log) {
      if (event.data().isEmpty()) {
        newest.remove(event.key());
      } else {
        newest.put(event.key(), event.data());
      }
    }
    for (Client client : clients) {
      client.cameBack().forEach(what -> found("came back: %s: %s", client.name(), what));
      if (!newest.equals(client.state())) {
        Map<String, String> other = new TreeMap<>(client.state());
        other.entrySet().removeAll(newest.entrySet());
        found(
            "state: %s shows %d keys of %d, %s of them otherwise",
            client.name(), client.state().size(), newest.size(), other);
      }
    }
  }

  @FormatMethod
  private void found(String format, Object... arguments) {
    String finding = String.format(format, arguments);
    String kind = finding.substring(0, finding.indexOf(':'));
    if (kinds.merge(kind, 1, Integer::sum) <= MAX_FINDINGS_OF_A_KIND) {
      findings.add(finding);
    }
  }
}
