package io.varve.statemachine.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.StringValue;
import io.varve.proto.v1.RecordedEvent;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TestRecords;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/** The model's chain hash, as docs/storage-format.md specifies. Keeps every hash. */
final class ModelChain {
  private final List<ByteString> hashes;

  ModelChain() {
    this.hashes = new ArrayList<>(List.of(ByteString.copyFrom(new byte[32])));
  }

  ModelChain(ModelChain other) {
    this.hashes = new ArrayList<>(other.hashes);
  }

  ByteString at(long position) {
    return hashes.get((int) position);
  }

  /** The salt that an entry gives the record at a position. */
  static ByteString salt(ByteString seed, int log, long position) {
    ByteBuffer numbers = ByteBuffer.allocate(log == 0 ? 8 : 16).putLong(position);
    if (log != 0) {
      numbers.putLong(log);
    }
    return sha256(seed.concat(ByteString.copyFrom(numbers.array()))).substring(0, 16);
  }

  /** The record of an event that has lost fields. */
  StoredEvent redacted(StoredEvent original, RecordedEvent now, ByteString salt, long notice) {
    ByteString proof =
        original.hasFirstFormat()
            ? at(original.position() - 1).concat(at(original.position()))
            : sha256(original.erasable());
    ByteString stub =
        ByteString.copyFrom(ByteBuffer.allocate(24).putLong(notice).array()).concat(proof);
    ByteString record = TestRecords.bytes(now, 5, salt);
    int flags =
        record.size()
            - StoredEvent.of(TestRecords.bytes(now, 2, salt).toByteArray()).erasable().size();
    return StoredEvent.of(
        record
            .substring(0, flags)
            .concat(ByteString.copyFrom(new byte[] {(byte) stub.size()}))
            .concat(stub)
            .concat(record.substring(flags))
            .toByteArray());
  }

  /** Extends the chain with an event, and returns its stored form. */
  StoredEvent append(RecordedEvent event, int format, ByteString salt) {
    ByteString record = TestRecords.bytes(event, format, salt);
    long micros =
        event.getRecorded().getSeconds() * 1_000_000 + event.getRecorded().getNanos() / 1_000;
    int erasableFrom =
        format == 1
            ? record.size() - event.getData().size() - 16
            : 1
                + LongStream.of(event.getPosition(), event.getVersion(), micros)
                    .mapToInt(CodedOutputStream::computeUInt64SizeNoTag)
                    .sum();
    ByteString kept = record.substring(0, erasableFrom);
    if (format == 2) {
      // A StringValue is encoded as one tag byte and the length-prefixed string.
      kept = kept.concat(StringValue.of(event.getSource()).toByteString().substring(1));
    }
    hashes.add(
        sha256(
            hashes
                .get(hashes.size() - 1)
                .concat(kept)
                .concat(sha256(record.substring(erasableFrom)))));
    return StoredEvent.of(record.toByteArray());
  }

  static ByteString sha256(ByteString bytes) {
    try {
      return ByteString.copyFrom(MessageDigest.getInstance("SHA-256").digest(bytes.toByteArray()));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError(e);
    }
  }
}
