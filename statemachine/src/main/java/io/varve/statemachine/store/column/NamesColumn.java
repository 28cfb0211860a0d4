package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.condition.LabelKind;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import java.nio.charset.StandardCharsets;
import org.rocksdb.ReadOptions;

/** {@code names}: label kind, value → the label's number, from 1 in log order. */
public final class NamesColumn extends Column {

  public static final String NAME = "names";

  public NamesColumn(Family family, int log) {
    super(family, KeyRange.prefixed(log));
  }

  public void put(Batch batch, Label label, long number) {
    putLong(batch, key(label), number);
  }

  public void delete(Batch batch, Label label) {
    delete(batch, key(label));
  }

  /** A label's number, read with the given options; 0 if no event has the label. */
  public long number(Label label, ReadOptions options) {
    byte[] value = get(options, key(label));
    return value == null ? 0 : new ByteReader(value).readLong();
  }

  /** A label's number; 0 if no event has it. */
  public long number(Label label) {
    return getLong(key(label));
  }

  public static Label label(byte[] key) {
    return new Label(
        LabelKind.of(key[0]), new String(key, 1, key.length - 1, StandardCharsets.UTF_8));
  }

  private static byte[] key(Label label) {
    byte[] utf8 = label.value().getBytes(StandardCharsets.UTF_8);
    byte[] key = new byte[utf8.length + 1];
    key[0] = (byte) label.kind().code();
    System.arraycopy(utf8, 0, key, 1, utf8.length);
    return key;
  }
}
