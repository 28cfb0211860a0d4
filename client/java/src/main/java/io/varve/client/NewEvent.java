package io.varve.client;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * An event to append. Create one with {@link #builder(String, String)}. Unset labels are empty
 * strings.
 *
 * <p>The server, not this class, enforces the limits: its {@link InvalidArgumentException} names
 * the field, the limit and the value. Only a name with an unpaired surrogate cannot be sent: an
 * append then throws {@link IllegalArgumentException}.
 *
 * @param source the event source (stream, aggregate): what the event is about; 1 to 512 bytes of
 *     UTF-8
 * @param type the event type, such as {@code PaymentProcessed}; 1 to 512 bytes
 * @param sourceType the source type label, such as {@code Customer}
 * @param streamType the stream type label, such as {@code Transactions}
 * @param streamId the stream id label, such as {@code 2026-11}
 * @param tags up to 32 distinct tags, such as {@code order:42}
 * @param key the entity within the source that the event overwrites (last write wins)
 * @param tombstone whether the event removes its key from the latest state; requires a key
 * @param data the payload, opaque to Varve; at most 1 MiB
 * @param contentType the payload's media type
 * @param metadata application metadata, by convention a JSON object; at most 16 KiB
 * @param occurred when it happened, by the caller's clock; does not affect ordering
 * @param id the application's event id; not interpreted
 */
public record NewEvent(
    String source,
    String type,
    String sourceType,
    String streamType,
    String streamId,
    List<String> tags,
    String key,
    boolean tombstone,
    Bytes data,
    String contentType,
    Bytes metadata,
    Optional<Instant> occurred,
    String id) {

  public NewEvent {
    Objects.requireNonNull(source, "source");
    Objects.requireNonNull(type, "type");
    Objects.requireNonNull(sourceType, "sourceType");
    Objects.requireNonNull(streamType, "streamType");
    Objects.requireNonNull(streamId, "streamId");
    tags = List.copyOf(tags);
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(data, "data");
    Objects.requireNonNull(contentType, "contentType");
    Objects.requireNonNull(metadata, "metadata");
    Objects.requireNonNull(occurred, "occurred");
    Objects.requireNonNull(id, "id");
  }

  /** Returns a builder for an event of this source and type. */
  public static Builder builder(String source, String type) {
    return new Builder(source, type);
  }

  /** Returns a builder initialized from this event. */
  public Builder toBuilder() {
    Builder builder =
        builder(source, type)
            .sourceType(sourceType)
            .streamType(streamType)
            .streamId(streamId)
            .tags(tags)
            .key(key)
            .tombstone(tombstone)
            .data(data)
            .contentType(contentType)
            .metadata(metadata)
            .id(id);
    builder.occurred = occurred;
    return builder;
  }

  /** Returns this event as it would be read after being appended at this position and version. */
  public Event recordedAt(long position, long version, Instant recorded) {
    return recordedAt(position, version, recorded, "", "", 0);
  }

  /**
   * Returns this event as it would be read after a local-first client pushed it with this sequence
   * number.
   */
  public Event recordedAt(
      long position,
      long version,
      Instant recorded,
      String clientId,
      String bufferId,
      long clientSequence) {
    return new Event(
        position,
        source,
        version,
        type,
        sourceType,
        streamType,
        streamId,
        tags,
        key,
        tombstone,
        data,
        contentType,
        metadata,
        occurred,
        recorded,
        id,
        clientId,
        bufferId,
        clientSequence);
  }

  /** Builds a {@link NewEvent}. Not thread-safe; may be reused for further events. */
  public static final class Builder {
    private String source;
    private String type;
    private String sourceType = "";
    private String streamType = "";
    private String streamId = "";
    private final List<String> tags = new ArrayList<>();
    private String key = "";
    private boolean tombstone;
    private Bytes data = Bytes.empty();
    private String contentType = "";
    private Bytes metadata = Bytes.empty();
    private Optional<Instant> occurred = Optional.empty();
    private String id = "";

    private Builder(String source, String type) {
      this.source = Objects.requireNonNull(source, "source");
      this.type = Objects.requireNonNull(type, "type");
    }

    /** The event source. */
    public Builder source(String source) {
      this.source = Objects.requireNonNull(source, "source");
      return this;
    }

    /** The event type. */
    public Builder type(String type) {
      this.type = Objects.requireNonNull(type, "type");
      return this;
    }

    /** The source type label. */
    public Builder sourceType(String sourceType) {
      this.sourceType = Objects.requireNonNull(sourceType, "sourceType");
      return this;
    }

    /** The stream type label. */
    public Builder streamType(String streamType) {
      this.streamType = Objects.requireNonNull(streamType, "streamType");
      return this;
    }

    /** The stream id label. */
    public Builder streamId(String streamId) {
      this.streamId = Objects.requireNonNull(streamId, "streamId");
      return this;
    }

    /** Adds tags. */
    public Builder tags(String... tags) {
      return tags(List.of(tags));
    }

    /** Adds tags. */
    public Builder tags(Collection<String> tags) {
      this.tags.addAll(tags);
      return this;
    }

    /** Removes all tags. */
    public Builder clearTags() {
      tags.clear();
      return this;
    }

    /** Adds a tag. */
    public Builder tag(String tag) {
      tags.add(Objects.requireNonNull(tag, "tag"));
      return this;
    }

    /** The entity within the source that the event overwrites. */
    public Builder key(String key) {
      this.key = Objects.requireNonNull(key, "key");
      return this;
    }

    /** Makes the event remove its key from the latest state. */
    public Builder tombstone(boolean tombstone) {
      this.tombstone = tombstone;
      return this;
    }

    /** The payload. */
    public Builder data(Bytes data) {
      this.data = Objects.requireNonNull(data, "data");
      return this;
    }

    /** The payload; copied. */
    public Builder data(byte[] data) {
      return data(Bytes.copyOf(data));
    }

    /** The payload as text, such as JSON; encoded as UTF-8. */
    public Builder data(String text) {
      return data(Bytes.utf8(text));
    }

    /** The payload's media type. */
    public Builder contentType(String contentType) {
      this.contentType = Objects.requireNonNull(contentType, "contentType");
      return this;
    }

    /** The application's own metadata. */
    public Builder metadata(Bytes metadata) {
      this.metadata = Objects.requireNonNull(metadata, "metadata");
      return this;
    }

    /** The application's own metadata as text, such as JSON; encoded as UTF-8. */
    public Builder metadata(String text) {
      return metadata(Bytes.utf8(text));
    }

    /** When it happened, by the caller's clock. */
    public Builder occurred(Instant occurred) {
      this.occurred = Optional.of(occurred);
      return this;
    }

    /** The application's own event id. */
    public Builder id(String id) {
      this.id = Objects.requireNonNull(id, "id");
      return this;
    }

    /** Builds the event. */
    public NewEvent build() {
      return new NewEvent(
          source,
          type,
          sourceType,
          streamType,
          streamId,
          tags,
          key,
          tombstone,
          data,
          contentType,
          metadata,
          occurred,
          id);
    }
  }
}
