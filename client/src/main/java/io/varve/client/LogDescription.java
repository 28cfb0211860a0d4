package io.varve.client;

import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * A log and how far it has come.
 *
 * @param name its name
 * @param identity what tells it from every other log, and from itself before a restore
 * @param head the position of its newest event; 0 = it is empty
 * @param bytes about how much its events take on the node that answered
 * @param created when it was made; empty for the log {@code default}
 */
public record LogDescription(
    String name, UUID identity, long head, long bytes, Optional<Instant> created) {
  public LogDescription {
    Objects.requireNonNull(name, "name");
    Objects.requireNonNull(identity, "identity");
    Objects.requireNonNull(created, "created");
  }
}
