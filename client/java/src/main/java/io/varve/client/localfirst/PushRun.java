package io.varve.client.localfirst;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A batch of events with consecutive sequence numbers.
 *
 * @param bufferId the buffer id that scopes the numbers
 * @param logIdentity the target log, once known
 * @param first the first sequence number
 * @param events the JSON of each event; an empty string is a void
 */
record PushRun(String bufferId, Optional<UUID> logIdentity, long first, List<String> events) {

  int size() {
    return events.size();
  }

  boolean isEmpty() {
    return events.isEmpty();
  }

  boolean contains(long number) {
    return number >= first && number - first < events.size();
  }

  long last() {
    return first + events.size() - 1;
  }
}
