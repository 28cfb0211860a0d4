package io.varve.client.internal.append;

import com.google.protobuf.ByteString;
import io.varve.client.AppendId;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.Origin;
import io.varve.client.OutcomeUnknownException;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Uuids;
import io.varve.proto.features.PositionIds;
import io.varve.proto.v1.Error;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The state of one append, and its caller's future. All but the future is confined to the append
 * thread.
 */
public final class AppendOp extends CompletableFuture<AppendResult> {

  /** How the append is identified for deduplication. */
  enum Naming {
    /** By a client-generated id. */
    AUTOMATIC,
    /** By the caller's id. */
    EXPLICIT,
    /** By its events' sequence numbers in a local buffer. */
    ORIGIN,
    /** Not identified, and therefore sent again only if a move or an ending stream rejected it. */
    NONE
  }

  private static final Pattern ENTRY = Pattern.compile("append\\.events\\[(\\d{1,9})](.*)");

  final Naming naming;
  final byte[] body;
  final long deadlineNanos;

  /** True until the caller has a result; counts towards the limits meanwhile. */
  boolean open = true;

  /** Set by the first attempt at the latest, and reused by retries. */
  @Nullable AppendId appendId;

  final @Nullable Origin origin;

  /** The encoded {@link #appendId} or {@link #origin}. */
  byte[] encodedId = AppendFrame.noId();

  /** When the current attempt was sent. */
  long sentNanos;

  /** When the response to the current attempt is due. */
  long answerDueNanos;

  /**
   * How often the append was sent under its id, not counting rejections by a move or an ending
   * stream.
   */
  int sends;

  /** All attempts, including those that found no node. */
  int attempts;

  /**
   * Whether an attempt had an unknown outcome. If so, only a definite response to a later attempt
   * can show that the append did not commit.
   */
  boolean maybeCommitted;

  /** Why the last attempt failed. */
  @Nullable Failure lastFailure;

  /** The identity of the log for which its conditions were made; empty if it has none. */
  ByteString conditionsLog = ByteString.EMPTY;

  private String traceparent = "";
  private int firstTimer = Integer.MAX_VALUE;
  private int firstShare = Integer.MAX_VALUE;

  public AppendOp(AppendRequest.Identity identity, byte[] body, long deadlineNanos) {
    this.body = body;
    this.deadlineNanos = deadlineNanos;
    if (identity instanceof AppendRequest.Explicit explicit) {
      this.naming = Naming.EXPLICIT;
      this.origin = null;
      name(explicit.appendId());
    } else if (identity instanceof Origin run) {
      this.naming = Naming.ORIGIN;
      this.origin = run;
      this.encodedId = AppendFrame.encodeOrigin(run);
    } else {
      this.naming = identity == AppendRequest.None.INSTANCE ? Naming.NONE : Naming.AUTOMATIC;
      this.origin = null;
    }
  }

  /**
   * Sets the trace context of the body, which a generated id must carry. Call it before submitting.
   */
  public AppendOp traced(String traceparent) {
    this.traceparent = traceparent;
    return this;
  }

  /**
   * Notes which of the body's entries are timers and shares, and the log of its conditions. Call it
   * before submitting.
   */
  public AppendOp of(AppendRequest request, ByteString logIdentity) {
    conditionsLog = request.conditions().isEmpty() ? ByteString.EMPTY : logIdentity;
    firstTimer = request.events().size();
    firstShare = firstTimer + request.timers().size();
    return this;
  }

  /** Restates an error about an entry that is a timer or a share in the terms of the request. */
  Error restate(Error error) {
    Matcher entry = ENTRY.matcher(error.getField());
    int index = entry.matches() ? Integer.parseInt(entry.group(1)) : -1;
    if (index < firstTimer) {
      return error;
    }
    String kind = index < firstShare ? "timer" : "share";
    String part = entry.group(2);
    String field =
        "append."
            + kind
            + "s["
            + (index - (index < firstShare ? firstTimer : firstShare))
            + "]"
            + (part.startsWith("." + kind) ? part.substring(1 + kind.length()) : ".event" + part);
    return error.toBuilder()
        .setField(field)
        .setMessage(error.getMessage().replace(error.getField(), field))
        .build();
  }

  private void name(AppendId id) {
    appendId = id;
    encodedId = AppendFrame.encodeId(Uuids.toBytes(id.id()), id.knownPosition());
  }

  /** Generates an append id if the naming is automatic and there is none yet. */
  void nameIfNeeded(UuidSource uuids, long knownPosition) {
    if (naming == Naming.AUTOMATIC && appendId == null) {
      UUID id = PositionIds.of(knownPosition, uuids.next());
      name(new AppendId(id, knownPosition, traceparent));
    }
  }

  /** Clears the append id. Safe only if every attempt definitely appended nothing. */
  void unname() {
    appendId = null;
    encodedId = AppendFrame.noId();
  }

  boolean mayBeSentAgain() {
    return naming != Naming.NONE || sends == 0;
  }

  boolean isOfTheSameBuffer(AppendOp other) {
    Origin mine = origin;
    Origin others = other.origin;
    return mine != null
        && others != null
        && mine.bufferId().equals(others.bufferId())
        && mine.clientId().equals(others.clientId());
  }

  int size() {
    return body.length;
  }

  public OutcomeUnknownException outcomeUnknown(String message, @Nullable Throwable cause) {
    return new OutcomeUnknownException(message, Optional.ofNullable(appendId), cause);
  }
}
