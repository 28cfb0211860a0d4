package io.varve.statemachine.store.column;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Reaction;
import io.varve.sources.LogNames;
import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.RowIterator;
import io.varve.statemachine.validation.AppendStructure;
import java.util.function.Consumer;
import org.rocksdb.ReadOptions;

/**
 * In {@code meta}: consumer group, consumed log, source → the last version that an append to this
 * log has reacted to.
 */
public final class MarksColumn extends Column {
  private static final byte MARK = 11;

  /**
   * Sorts after every key of a group: neither the length of a log name nor a source starts with
   * this byte.
   */
  private static final byte[] AFTER_ALL = {(byte) 0xFF};

  public MarksColumn(Family meta, int log) {
    super(meta, KeyRange.prefixed(log));
  }

  /** Whether a log's {@code meta} key belongs to this column. */
  static boolean has(byte[] key) {
    return key.length > 0 && key[0] == MARK;
  }

  /** The key of the mark that a reaction advances. */
  public static ByteString key(Reaction reaction) {
    ByteWriter key = new ByteWriter(64);
    key.writeByte(MARK);
    key.write(reaction.getGroupId());
    key.writeString(LogNames.encode(reaction.getLog()));
    key.write(reaction.getSourceBytes());
    return ByteString.copyFrom(key.array(), 0, key.size());
  }

  /** The version of a mark; 0 if there is none. */
  public long version(ByteString key) {
    return getLong(key.toByteArray());
  }

  public void put(Batch batch, ByteString key, long version) {
    put(batch, key.size()).write(key);
    batch.value(Long.BYTES).writeLong(version);
  }

  /** Deletes a group's marks, only if it has any: a range tombstone slows reads until compacted. */
  public void deleteGroup(Batch batch, ByteString groupId, ReadOptions options) {
    ByteString first = ByteString.copyFrom(new byte[] {MARK}).concat(groupId);
    try (RowIterator rows = rows(options)) {
      rows.seek(first.toByteArray());
      if (rows.isValid() && ByteString.copyFrom(rows.key()).startsWith(first)) {
        deleteRange(
            batch, first.toByteArray(), first.concat(ByteString.copyFrom(AFTER_ALL)).toByteArray());
      }
    }
  }

  /** Visits every mark, as the reaction that has set it. */
  public void forEachMark(ReadOptions options, Consumer<Reaction> mark) {
    try (RowIterator rows = rows(options)) {
      for (rows.seek(new byte[] {MARK}); rows.isValid() && has(rows.key()); rows.next()) {
        mark.accept(decode(rows.key(), rows.value()));
      }
    }
  }

  /** Visits the first mark of each group and consumed log. */
  public void forEachConsumedLog(ReadOptions options, Consumer<Reaction> first) {
    try (RowIterator rows = rows(options)) {
      for (rows.seek(new byte[] {MARK}); rows.isValid() && has(rows.key()); ) {
        Reaction mark = decode(rows.key(), rows.value());
        first.accept(mark);
        rows.seek(
            key(mark.toBuilder().clearSource().build())
                .concat(ByteString.copyFrom(AFTER_ALL))
                .toByteArray());
      }
    }
  }

  static Reaction decode(byte[] key, byte[] value) {
    ByteReader in = new ByteReader(key);
    in.skip(1);
    return Reaction.newBuilder()
        .setGroupId(in.readBytes(AppendStructure.ID_BYTES))
        .setLog(in.readString())
        .setSourceBytes(in.readBytes(in.remaining()))
        .setVersion(Keys.first(value))
        .build();
  }
}
