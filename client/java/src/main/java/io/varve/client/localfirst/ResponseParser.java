package io.varve.client.localfirst;

import io.varve.client.Share;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.JsonSyntaxException;
import java.net.http.HttpHeaders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;

/** Parses gateway responses. Ignores unknown fields, because a gateway may be newer. */
final class ResponseParser {

  private ResponseParser() {}

  /** A JSON object. */
  record Fields(Map<String, JsonNode> byName) {

    String text(String name) throws GatewayException {
      JsonNode value = byName.get(name);
      if (value == null || !value.isString()) {
        throw GatewayException.invalidAnswer("the response has no string field '" + name + "'");
      }
      return value.stringValue();
    }

    long number(String name) throws GatewayException {
      JsonNode value = byName.get(name);
      if (value == null || !value.canConvertToExactIntegral() || !value.canConvertToLong()) {
        throw GatewayException.invalidAnswer("the response has no integer field '" + name + "'");
      }
      return value.longValue();
    }

    boolean truth(String name) throws GatewayException {
      JsonNode value = byName.get(name);
      if (value == null || !value.isBoolean()) {
        throw GatewayException.invalidAnswer("the response has no boolean field '" + name + "'");
      }
      return value.booleanValue();
    }

    JsonNode array(String name) throws GatewayException {
      JsonNode value = byName.get(name);
      if (value == null || !value.isArray()) {
        throw GatewayException.invalidAnswer("the response has no array field '" + name + "'");
      }
      return value;
    }

    List<String> texts(String name) throws GatewayException {
      List<String> texts = new ArrayList<>();
      array(name).forEach(element -> texts.add(element.asString("")));
      return texts;
    }

    UUID logIdentity() throws GatewayException {
      String text = text("logIdentity");
      try {
        return UUID.fromString(text);
      } catch (IllegalArgumentException e) {
        throw GatewayException.invalidAnswer("logIdentity is not a UUID: " + text);
      }
    }
  }

  /** A page's fields, and its events with their raw JSON. */
  record Page(Fields fields, List<Pulled.Recorded> events) {}

  static Fields fields(String json) throws GatewayException {
    return page(json).fields();
  }

  static Page page(String json) throws GatewayException {
    Map<String, JsonNode> fields = new HashMap<>();
    List<Pulled.Recorded> events = new ArrayList<>();
    try (JsonParser in = Json.MAPPER.createParser(json)) {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        throw GatewayException.invalidAnswer("the response is not a JSON object");
      }
      while (in.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = in.currentName();
        in.nextToken();
        if (name.equals("events") && in.currentToken() == JsonToken.START_ARRAY) {
          while (in.nextToken() != JsonToken.END_ARRAY) {
            events.add(event(raw(in, json)));
          }
        } else {
          JsonNode value = Json.MAPPER.readTree(in);
          fields.put(name, value);
        }
      }
      return new Page(new Fields(fields), events);
    } catch (JacksonException e) {
      throw GatewayException.invalidAnswer("the response is not JSON: " + e.getOriginalMessage());
    }
  }

  /** Returns the current value's raw text, so that numbers in payloads keep their precision. */
  private static String raw(JsonParser in, String json) {
    int from = (int) in.currentTokenLocation().getCharOffset();
    in.skipChildren();
    return json.substring(from, (int) in.currentLocation().getCharOffset());
  }

  static Pulled.Recorded event(String json) throws GatewayException {
    try {
      return new Pulled.Recorded(EventJson.readRecorded(json), json);
    } catch (JsonSyntaxException e) {
      throw GatewayException.invalidAnswer("the response has an invalid event: " + e.getMessage());
    }
  }

  /** Maps the sequence numbers in a push response to log positions. */
  static Map<Long, Long> positions(Fields fields) throws GatewayException {
    Map<Long, Long> positions = new HashMap<>();
    for (JsonNode one : fields.array("positions")) {
      positions.put(one.path("clientSeq").asLong(0), one.path("position").asLong(0));
    }
    return positions;
  }

  /** A response of {@code /v1/grants}, with its raw JSON. */
  record TaggedGrants(String tag, LocalGrants grants, String json) {}

  static TaggedGrants grants(String json) throws GatewayException {
    Fields fields = fields(json);
    Map<String, Share.Access> shares = new HashMap<>();
    for (JsonNode share : fields.array("shares")) {
      boolean mayAppend = share.path("access").asString("").equals("readAndAppend");
      shares.put(
          share.path("prefix").asString(""),
          mayAppend ? Share.Access.READ_AND_APPEND : Share.Access.READ);
    }
    LocalGrants grants = new LocalGrants(fields.texts("read"), fields.texts("append"), shares);
    return new TaggedGrants(fields.text("tag"), grants, json);
  }

  /** Converts a non-2xx response to an exception. */
  static GatewayException problem(int status, HttpHeaders headers, String body) {
    JsonNode json;
    try {
      json = Json.MAPPER.readTree(body);
    } catch (JacksonException e) {
      json = Json.MAPPER.missingNode();
    }
    Duration wait = Duration.ofMillis(Math.max(0, json.path("retryAfterMs").asLong(0)));
    if (wait.isZero()) {
      // Accept only seconds: a date would depend on the local clock.
      wait =
          headers
              .firstValue("Retry-After")
              .filter(text -> text.matches("[0-9]{1,6}"))
              .map(text -> Duration.ofSeconds(Long.parseLong(text)))
              .orElse(Duration.ZERO);
    }
    return new GatewayException(
        status,
        new LocalProblem(
            json.path("code").asString("HTTP_" + status),
            json.path("detail").asString("the gateway returned HTTP " + status),
            json.path("pointer").stringValueOpt(),
            json.path("rule").stringValueOpt()),
        json.path("field").asString(""),
        number(json.path("clientSeq")),
        number(json.path("expectedSeq")),
        wait);
  }

  private static OptionalLong number(JsonNode value) {
    return value.isIntegralNumber() ? value.longValueOpt() : OptionalLong.empty();
  }
}
