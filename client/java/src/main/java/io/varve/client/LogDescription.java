package io.varve.client;

import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Describes a log.
 *
 * @param name its name
 * @param identity its unique id, which changes on restore
 * @param head the position of its newest event; 0 if it is empty
 * @param bytes the approximate size of its events on the responding node
 * @param created its creation time; empty for the log {@code default}
 * @param movedTo the id of the cluster that the log has moved to, as in {@link
 *     LogMovedException#movedTo}; {@code head} is then its head at the move
 */
public record LogDescription(
    String name,
    UUID identity,
    long head,
    long bytes,
    Optional<Instant> created,
    Optional<String> movedTo) {
  public LogDescription {
    Objects.requireNonNull(name, "name");
    Objects.requireNonNull(identity, "identity");
    Objects.requireNonNull(created, "created");
    Objects.requireNonNull(movedTo, "movedTo");
  }
}
