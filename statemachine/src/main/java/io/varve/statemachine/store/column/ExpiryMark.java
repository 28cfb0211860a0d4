package io.varve.statemachine.store.column;

import io.varve.statemachine.FieldIndex;
import io.varve.statemachine.condition.LabelKind;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Names a set of events whose newest expired position a log stores.
 *
 * @param key its {@code meta} key, after the first byte
 */
public record ExpiryMark(String key) {
  /** The other kinds are {@link LabelKind} codes. */
  private static final char SOURCE = 6;

  private static final int TAG_SLOTS = 1 << 16;

  /** Each has its own marks of tags and stream labels, because most reads ignore the system's. */
  public enum Owner {
    APPLICATION(""),

    /** System sources and projections' leases. */
    SYSTEM("_");

    private final String prefix;

    Owner(String prefix) {
      this.prefix = prefix;
    }

    /**
     * The events that expired before the log had marks of {@link #labels}. Releases below level 8
     * would not maintain those, and reject an image with the application's floor for its short key.
     */
    public ExpiryMark floor() {
      return new ExpiryMark(prefix);
    }

    /** The marks of an event's or a filter item's labels. None contains a label's value. */
    public List<ExpiryMark> labels(String streamType, String streamId, List<String> tags) {
      List<ExpiryMark> marks = new ArrayList<>();
      if (!streamType.isEmpty()) {
        marks.add(of(LabelKind.STREAM_TYPE, prefix));
      }
      if (!streamId.isEmpty()) {
        marks.add(of(LabelKind.STREAM_ID, prefix));
      }
      for (String tag : tags) {
        CRC32C hash = new CRC32C();
        hash.update(
            tag.substring(0, Math.max(0, tag.indexOf(':'))).getBytes(StandardCharsets.UTF_8));
        marks.add(of(LabelKind.TAG, prefix + hash.getValue() % TAG_SLOTS));
      }
      return marks;
    }
  }

  public static ExpiryMark source(String source) {
    return new ExpiryMark(SOURCE + source);
  }

  public static ExpiryMark sourceType(String sourceType) {
    return of(LabelKind.SOURCE_TYPE, sourceType);
  }

  public static ExpiryMark eventType(String type) {
    return of(LabelKind.EVENT_TYPE, type);
  }

  /** The events that an index has listed, and those that it might have before it had this mark. */
  public static ExpiryMark index(FieldIndex index) {
    return of(LabelKind.FIELD, Integer.toString(index.number()));
  }

  private static ExpiryMark of(LabelKind kind, String name) {
    return new ExpiryMark((char) kind.code() + name);
  }
}
