package io.varve.statemachine.store.codec;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.condition.LabelKind;
import java.util.EnumMap;
import java.util.Map;

/**
 * Reads the indexed names of an event in {@link EncodedEvents}, in record order: source, type,
 * source type, stream type, stream id, tags, key. Not thread-safe.
 */
public final class EventNames {
  private final LastStringCache sources = new LastStringCache();
  private final LastStringCache keys = new LastStringCache();
  private final Map<LabelKind, LastStringCache> labels = new EnumMap<>(LabelKind.class);
  private ByteReader in = new ByteReader(new byte[0]);

  EventNames() {
    for (LabelKind kind : LabelKind.values()) {
      labels.put(kind, new LastStringCache());
    }
  }

  /** Starts reading at the offset of an event's source. */
  @SuppressWarnings("ReferenceEquality")
  void start(byte[] bytes, int offset) {
    if (in.array() != bytes) {
      in = new ByteReader(bytes);
    }
    in.seek(offset);
  }

  String source(byte[] bytes, int offset, int length) {
    return sources.of(bytes, offset, length);
  }

  public String source() {
    return next(sources);
  }

  public String label(LabelKind kind) {
    return next(labels.get(kind));
  }

  public int tagCount() {
    return (int) in.readVarint();
  }

  public String key() {
    return next(keys);
  }

  private String next(LastStringCache text) {
    int length = in.readLength();
    in.skip(length);
    return text.of(in.array(), in.offset() - length, length);
  }
}
