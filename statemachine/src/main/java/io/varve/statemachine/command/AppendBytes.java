package io.varve.statemachine.command;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.proto.v1.Append;
import io.varve.statemachine.UnknownCommandException;

/** An encoded {@code varve.v1.Append}: a part of an array, valid while its entry is applied. */
public final class AppendBytes {
  final byte[] array;
  final int from;
  final int to;

  AppendBytes(byte[] array, int from, int to) {
    this.array = array;
    this.from = from;
    this.to = to;
  }

  static AppendBytes of(Append append) {
    byte[] bytes = append.toByteArray();
    return new AppendBytes(bytes, 0, bytes.length);
  }

  public int size() {
    return to - from;
  }

  /**
   * Parses the append into a message that does not share the array.
   *
   * @throws UnknownCommandException if the bytes are malformed
   */
  public Append parse() {
    try {
      return Append.parser().parseFrom(array, from, to - from);
    } catch (InvalidProtocolBufferException e) {
      throw new UnknownCommandException(e);
    }
  }
}
