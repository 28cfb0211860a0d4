package io.varve.proto.features;

import io.grpc.Metadata;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An API feature that older releases lack. It is used only if the other side announces it. */
public enum Feature {
  /** Several appends, or their answers, in one message of a stream. */
  FRAMES("frames"),

  /** Appends to different logs in one frame. */
  SHARED_FRAMES("shared-frames"),
  /** The method ReadBatch. */
  READ_BATCH("read-batch");

  /** How many appends one frame may hold. */
  public static final int MAX_FRAME_APPENDS = 256;

  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("varve-features", Metadata.ASCII_STRING_MARSHALLER);

  private static final String ALL =
      Stream.of(values()).map(feature -> feature.word).collect(Collectors.joining(","));

  private final String word;

  Feature(String word) {
    this.word = word;
  }

  /** Announces all features in the headers, and returns the headers. */
  public static Metadata announceAll(Metadata headers) {
    headers.put(HEADER, ALL);
    return headers;
  }

  /** Whether the sender of these headers knows this feature. */
  public boolean isAnnouncedIn(Metadata headers) {
    String listed = headers.get(HEADER);
    return listed != null
        && Stream.of(listed.split(",", -1)).map(String::strip).anyMatch(word::equals);
  }
}
