package io.varve.cli.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.varve.client.Event;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.Json;
import java.net.URI;
import java.net.http.HttpRequest;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Builds the signed request for an event. Immutable. */
record WebhookRequests(
    URI endpoint, String group, WebhookSigner signer, Optional<WebhookProxy> proxy) {
  private static final Pattern TRACEPARENT =
      Pattern.compile("00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}");
  private static final Pattern TRACESTATE = Pattern.compile("[ -~]{1,512}");

  HttpRequest of(String log, Event event, Instant now) {
    // The log is in the body so that the signature covers the tenant. Its name needs no escaping.
    String body = "{\"log\":\"" + log + "\"," + EventJson.write(event).substring(1);
    String id = id(log, event);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(endpoint)
            .header("Content-Type", "application/json")
            .header("User-Agent", "varve")
            .header("webhook-id", id)
            .header("webhook-timestamp", Long.toString(now.getEpochSecond()))
            .header("webhook-signature", signer.sign(id, now.getEpochSecond(), body))
            .POST(HttpRequest.BodyPublishers.ofString(body));
    proxy
        .flatMap(WebhookProxy::authorization)
        .ifPresent(value -> request.header("Proxy-Authorization", value));
    addTraceContext(request, event);
    return request.build();
  }

  /**
   * A restore changes the log's identity and reuses positions, so the recorded time tells a new
   * event from one that was sent before. A gap marker has no time, and is identified by its range.
   * Other payloads are left out because ids outlive erasures.
   */
  private String id(String log, Event event) {
    String key =
        String.join(
            "\n",
            group,
            log,
            Long.toString(event.position()),
            event.isMissing() ? event.data().toUtf8() : event.recorded().toString(),
            event.source());
    return "msg_" + Hashing.sha256().hashString(key, UTF_8).toString().substring(0, 32);
  }

  private static void addTraceContext(HttpRequest.Builder request, Event event) {
    JsonNode metadata;
    try {
      metadata = Json.MAPPER.readTree(event.metadata().toUtf8());
    } catch (JacksonException e) {
      // Metadata need not be JSON.
      return;
    }
    String parent = metadata.path("traceparent").asString("");
    String state = metadata.path("tracestate").asString("");
    if (TRACEPARENT.matcher(parent).matches()) {
      request.header("traceparent", parent);
      if (TRACESTATE.matcher(state).matches()) {
        request.header("tracestate", state);
      }
    }
  }
}
