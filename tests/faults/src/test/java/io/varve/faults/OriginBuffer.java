package io.varve.faults;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import java.util.Optional;

/**
 * A client's buffer of events and a few voids, with sequence numbers from 1. The content is derived
 * from the sequence number, so any batch can be rebuilt at any time. All buffers write to the same
 * sources.
 *
 * @param client the client id
 * @param buffer the buffer id
 * @param size the last sequence number
 */
record OriginBuffer(String client, String buffer, int size) {
  private static final int VOID_EVERY = 13;
  private static final int SOURCES = 7;
  private static final int KEYS = 9;

  boolean isVoid(long number) {
    return (number + client.length()) % VOID_EVERY == 0;
  }

  /** Returns the event with this sequence number; empty for a void. */
  Optional<NewEvent> event(long number) {
    return isVoid(number) ? Optional.empty() : Optional.of(eventOf(number, ""));
  }

  private NewEvent eventOf(long number, String more) {
    String name = this + "#" + number;
    return NewEvent.newBuilder()
        .setId(name)
        .setSource("canvas-" + number % SOURCES)
        .setType("Painted")
        .setSourceType("Canvas")
        .setKey("cell-" + number % KEYS)
        .setData(ByteString.copyFromUtf8("{\"name\":\"" + name + more + "\"}"))
        .build();
  }

  /** Builds a batch of consecutive sequence numbers. */
  Append run(long first, int length) {
    return run(first, length, 0);
  }

  /**
   * Builds a batch that diverges at one sequence number: a void becomes an event, and an event
   * becomes a void or gets a different payload.
   *
   * @param altered the sequence number to alter
   */
  Append divergingRun(long first, int length, long altered) {
    if (altered < first || altered >= first + length) {
      throw new IllegalArgumentException(altered + " is not in the run");
    }
    return run(first, length, altered);
  }

  private Append run(long first, int length, long altered) {
    Append.Builder append = Append.newBuilder();
    Origin.Builder origin =
        Origin.newBuilder().setClientId(client).setBufferId(buffer).setFirstSequence(first);
    for (long number = first; number < first + length; number++) {
      boolean empty = isVoid(number);
      if (number == altered) {
        boolean toVoid = !empty && number % 3 == 0;
        if (toVoid) {
          origin.addVoids(number);
        } else {
          append.addEvents(eventOf(number, " altered"));
        }
      } else if (empty) {
        origin.addVoids(number);
      } else {
        append.addEvents(eventOf(number, ""));
      }
    }
    return append.setOrigin(origin).build();
  }

  @Override
  public String toString() {
    return client + "/" + buffer;
  }
}
