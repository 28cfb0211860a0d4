package io.varve.connect;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Event;
import io.varve.client.projections.Projection;
import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.header.Headers;
import org.apache.kafka.connect.source.SourceRecord;
import tools.jackson.databind.node.JsonNodeFactory;

/** Maps events to Connect's records. */
final class Records {
  /** Upper bounds of Kafka's framing: a batch of one record, and a header's two lengths. */
  private static final int RECORD_OVERHEAD = 128;

  private static final int HEADER_OVERHEAD = 4;

  private final PayloadFormat format;
  private final RecordHeaders recordHeaders;
  private final String topic;
  private final String heartbeatTopic;
  private final boolean keyed;
  private final boolean includesSystemEvents;
  private final boolean forwardsGaps;
  private final int maxBytes;

  Records(SourceConfig config) {
    format = PayloadFormat.forConverter(config.connectSetting(Settings.VALUE_CONVERTER));
    recordHeaders = new RecordHeaders(config.getList(Settings.HEADERS));
    topic = config.getString(Settings.TOPIC);
    heartbeatTopic = config.getString(Settings.HEARTBEAT_TOPIC);
    keyed = config.getString(Settings.MODE).equals("keyed");
    includesSystemEvents = config.getBoolean(Settings.SYSTEM_EVENTS);
    forwardsGaps = config.getString(Settings.ON_GAP).equals("forward");
    maxBytes = config.getInt(Settings.MAX_RECORD_BYTES);
  }

  /** Whether to copy an event that has passed the filter. */
  boolean includes(Event event) {
    boolean isSystemEvent =
        event.isErased()
            || event.source().startsWith("_varve/")
            || event.source().startsWith(Projection.RESERVED_PREFIX);
    return event.isMissing()
        || ((includesSystemEvents || !isSystemEvent)
            && (!keyed || event.isErasureNotice() || !event.key().isEmpty()));
  }

  /**
   * Returns an event's record.
   *
   * @throws ConnectException with the remedy, if the event must stop the task
   */
  SourceRecord of(Event event, LogOffset offset) {
    if (event.isMissing() && !forwardsGaps) {
      throw stop(
          offset,
          "events have expired before they were copied: " + event.data().toUtf8(),
          "To send a gap marker in their place, set " + Settings.ON_GAP + "=forward.");
    }
    boolean isNotice = RecordHeaders.isControl(event);
    String key = keyOf(event, isNotice, offset);
    Headers headers = recordHeaders.of(event, offset);
    SchemaAndValue value = SchemaAndValue.NULL;
    if (!(keyed && event.tombstone())) {
      checkSize(event, offset, key, headers);
      value =
          format
              .convert(event, headers)
              .orElseThrow(() ->
                  stop(
                      offset,
                      "the payload is not UTF-8 text",
                      "Use the ByteArrayConverter as " + Settings.VALUE_CONVERTER + "."));
    }
    long timestamp = event.recorded().toEpochMilli();
    return new SourceRecord(
        offset.partition(),
        offset.offset(),
        topic.replace(Settings.LOG_PLACEHOLDER, offset.log())
            + (keyed && isNotice ? ".notices" : ""),
        null,
        Schema.STRING_SCHEMA,
        key,
        value.schema(),
        value.value(),
        // Kafka refuses times before 1970, which an imported event may have.
        timestamp > 0 ? timestamp : null,
        headers);
  }

  /**
   * Returns a record that only carries an offset. Some transforms fail without a timestamp, or
   * without an object as the value.
   */
  SourceRecord heartbeat(LogOffset offset) {
    return new SourceRecord(
        offset.partition(),
        offset.offset(),
        heartbeatTopic,
        null,
        Schema.STRING_SCHEMA,
        offset.log(),
        null,
        format == PayloadFormat.JSON ? Map.of() : null,
        System.currentTimeMillis(),
        new ConnectHeaders().addString(RecordHeaders.CONTROL, "true"));
  }

  private String keyOf(Event event, boolean isNotice, LogOffset offset) {
    if (!keyed) {
      return event.isMissing() ? event.type() : event.source();
    }
    // Compaction must neither merge the keys of logs that share a topic, nor remove a notice.
    return JsonNodeFactory.instance
        .objectNode()
        .put("log", offset.log())
        .put("source", event.source())
        .put("key", isNotice ? offset.eventId() : event.key())
        .toString();
  }

  /** The producer's own error would name neither the log nor the position. */
  private void checkSize(Event event, LogOffset offset, String key, Headers headers) {
    long bytes = RECORD_OVERHEAD + key.getBytes(UTF_8).length + (long) event.data().size();
    for (Header header : headers) {
      bytes +=
          HEADER_OVERHEAD
              + header.key().length()
              + header.value().toString().getBytes(UTF_8).length;
    }
    if (bytes > maxBytes) {
      throw stop(
          offset,
          "the event needs a record of " + bytes + " bytes, and the limit is " + maxBytes,
          "Raise the topic's max.message.bytes, producer.override.max.request.size and "
              + Settings.MAX_RECORD_BYTES
              + ".");
    }
  }

  private static ConnectException stop(LogOffset offset, String problem, String remedy) {
    return new ConnectException(
        "At position %d of the log %s, %s. %s"
            .formatted(offset.position(), offset.log(), problem, remedy));
  }
}
