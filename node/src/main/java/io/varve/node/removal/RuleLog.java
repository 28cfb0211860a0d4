package io.varve.node.removal;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Rule;
import io.varve.sources.LogNames;
import io.varve.sources.OwnSource;
import io.varve.statemachine.LatestPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The rules of all logs as they stand in {@link OwnSource#RULES}, keyed by a log's name, a blank,
 * and a prefix.
 */
final class RuleLog {
  static final String SOURCE = OwnSource.RULES.source();

  private static final String SET = "RuleSet";
  private static final int PAGE = 1_000;
  private static final ObjectMapper JSON = new ObjectMapper();

  private RuleLog() {}

  /** Those of one log, by prefix. */
  static List<Rule> of(String log, LogReader defaultLog) {
    return read(key(log, ""), defaultLog).values().stream().findFirst().orElse(List.of());
  }

  /** By the names of their logs. */
  static Map<String, List<Rule>> all(LogReader defaultLog) {
    return read("", defaultLog);
  }

  private static Map<String, List<Rule>> read(String keyPrefix, LogReader defaultLog) {
    Map<String, List<Rule>> rules = new LinkedHashMap<>();
    for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
      LatestPage page = defaultLog.latest(SOURCE, keyPrefix, after.get(), PAGE, Long.MAX_VALUE);
      for (StoredEvent event : page.events()) {
        // Others may have written there before it was kept for the cluster.
        if (event.type().equals(SET) && !event.hasFirstFormat()) {
          String[] key = event.key().split(" ", 2);
          rules.computeIfAbsent(key[0], any -> new ArrayList<>()).add(rule(key[1], event));
        }
      }
      after = page.lastKey();
    }
    return rules;
  }

  private static Rule rule(String prefix, StoredEvent event) {
    try {
      JsonNode json = JSON.readTree(event.data().newInput());
      Rule.Builder rule =
          Rule.newBuilder()
              .setPrefix(prefix)
              .setMaxCount(json.path("maxCount").asLong())
              .setNewestPerKey(json.path("newestPerKey").asBoolean());
      if (json.has("maxAgeSeconds")) {
        rule.getMaxAgeBuilder().setSeconds(json.get("maxAgeSeconds").asLong());
      }
      return rule.build();
    } catch (IOException e) {
      throw new IllegalStateException("position " + event.position() + " is no rule", e);
    }
  }

  static NewEvent set(String log, Rule rule) {
    ObjectNode json =
        JSON.createObjectNode()
            .put("maxCount", rule.getMaxCount())
            .put("newestPerKey", rule.getNewestPerKey());
    if (rule.hasMaxAge()) {
      json.put("maxAgeSeconds", rule.getMaxAge().getSeconds());
    }
    return event(log, rule.getPrefix(), SET)
        .setData(ByteString.copyFromUtf8(json.toString()))
        .build();
  }

  static NewEvent remove(String log, String prefix) {
    return event(log, prefix, "RuleRemoved").setTombstone(true).build();
  }

  private static NewEvent.Builder event(String log, String prefix, String type) {
    return NewEvent.newBuilder().setSource(SOURCE).setType(type).setKey(key(log, prefix));
  }

  private static String key(String log, String prefix) {
    return (LogNames.isDefault(log) ? LogNames.DEFAULT : log) + " " + prefix;
  }
}
