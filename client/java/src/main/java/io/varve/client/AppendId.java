package io.varve.client;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The idempotency key of an append: a retry with the same id gets the original result.
 *
 * <p>The client generates one for every append. Supply your own only if retries must outlive the
 * client, as with an outbox: get one from {@link VarveClient#newAppendId()}, store it with the
 * events, and use it for every attempt.
 *
 * @param id the append id
 * @param knownPosition a head position that the caller knew before the first attempt. It lets the
 *     log reject an id that it may have forgotten ({@link FateUnknownException}) rather than write
 *     twice, so it must not change between attempts
 * @param traceparent the W3C trace context that every attempt adds to its events' metadata; empty =
 *     none. Store it with the id: a retry with another one fails with {@link
 *     AppendIdReusedException}
 */
public record AppendId(
    UUID id, long knownPosition, @JsonInclude(JsonInclude.Include.NON_EMPTY) String traceparent) {

  private static final Pattern TRACEPARENT =
      Pattern.compile("00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}");

  public AppendId {
    Objects.requireNonNull(id, "id");
    if (knownPosition < 0) {
      throw new IllegalArgumentException("position must not be negative: " + knownPosition);
    }
    // Null in an id that was serialized before this component existed.
    traceparent = Objects.requireNonNullElse(traceparent, "");
    if (!traceparent.isEmpty() && !TRACEPARENT.matcher(traceparent).matches()) {
      throw new IllegalArgumentException(
          "traceparent must be 00-TRACE-SPAN-FLAGS in lowercase hex: " + traceparent);
    }
  }

  /** Creates an id without a trace context. */
  public AppendId(UUID id, long knownPosition) {
    this(id, knownPosition, "");
  }

  /**
   * Returns a copy with a trace context, usually {@link Tracing#traceparent()}. Call it before the
   * first attempt.
   *
   * @throws IllegalArgumentException if the traceparent is neither empty nor well-formed
   */
  public AppendId withTraceparent(String traceparent) {
    return new AppendId(id, knownPosition, traceparent);
  }
}
