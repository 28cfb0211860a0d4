package io.varve.connect;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.LogMovedException;
import io.varve.client.LogNotFoundException;
import io.varve.client.PermissionDeniedException;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.Json;
import java.util.UUID;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Keeps the history that an exact copy shares with its original from reaching Kafka twice. */
final class ExactCopies {
  private static final Logger LOG = LoggerFactory.getLogger(ExactCopies.class);
  private static final String RESTORES = "_varve/restores";

  private final VarveClient client;
  private final SourceConfig config;
  private final OffsetStorageReader offsets;

  ExactCopies(VarveClient client, SourceConfig config, OffsetStorageReader offsets) {
    this.client = client;
    this.config = config;
    this.offsets = offsets;
  }

  /**
   * Checks a log that has no offset.
   *
   * @throws ConnectException if this connector also copies, or has copied, the log's original
   */
  void requireNewHistory(String log, UUID identity) {
    try (EventStream newestFirst =
        client.log(log).read(ReadOptions.builder().source(RESTORES).backward().build())) {
      for (Event record : newestFirst) {
        JsonNode restore = parse(record);
        if (restore.has("copyOf") && isCopied(restore.get("copyOf").asString(""))) {
          throw choiceNeeded(log, identity, restore);
        }
      }
    } catch (PermissionDeniedException limitedToSourcePrefixes) {
      // New logs must not stop the task.
      LOG.warn(
          "Copying the log {} from its start. If it is an exact copy, Kafka gets its original's"
              + " events twice: the token cannot read {} to check",
          log,
          RESTORES);
    }
  }

  private boolean isCopied(String log) {
    return offsets.offset(LogOffset.partitionOf(log)) != null
        || (config.logPrefix().filter(log::startsWith).isPresent() && exists(log));
  }

  private boolean exists(String log) {
    try {
      client.log(log).head();
      return true;
    } catch (LogNotFoundException | LogMovedException gone) {
      return false;
    }
  }

  private static JsonNode parse(Event record) {
    try {
      return Json.MAPPER.readTree(record.data().toByteArray());
    } catch (JacksonException notJson) {
      LOG.warn("Ignoring the record at position {} of {}: not JSON", record.position(), RESTORES);
      return Json.MAPPER.missingNode();
    }
  }

  private static ConnectException choiceNeeded(String log, UUID identity, JsonNode restore) {
    long shared = restore.path("lastPosition").asLong(0);
    return new ConnectException(
        ("The log %s is an exact copy of %s up to position %d, so Kafka would get those events twice."
                + " Stop the connector, set this log's offset to {\"position\": %d, \"identity\": \"%s\"},"
                + " and resume. To copy those events too, use the position 0. If the original was"
                + " dropped with a lower offset, use that position.")
            .formatted(log, restore.get("copyOf").asString(""), shared, shared, identity));
  }
}
