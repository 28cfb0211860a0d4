package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.LogDescription;
import io.varve.client.internal.json.LogJson;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Permissions;
import io.varve.gateway.http.Workers;
import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/logs}: the logs that the gateway serves and the caller may use, by name. */
final class LogsEndpoint implements Endpoint {
  private final ServedLogs logs;
  private final Workers reading;

  LogsEndpoint(ServedLogs logs, Workers reading) {
    this.logs = logs;
    this.reading = reading;
  }

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    String prefix = exchange.query().text("prefix").orElse("");
    Permissions grants = exchange.caller().grants();
    return reading
        .run(() -> list(grants, prefix))
        .thenCombine(
            logs.own().call(exchange.expectedIdentity(), client -> logs.own().identity()),
            this::answer);
  }

  private Collection<LogDescription> list(Permissions grants, String prefix) {
    SortedMap<String, LogDescription> found = new TreeMap<>();
    for (String granted : grants.usableLogs()) {
      if (granted.startsWith(prefix) || prefix.startsWith(granted)) {
        logs
            .own()
            .client()
            .logs()
            .list(granted.length() > prefix.length() ? granted : prefix)
            .stream()
            .filter(log -> grants.mayUse(log.name()) && logs.serves(log.name()))
            .forEach(log -> found.put(log.name(), log));
      }
    }
    return found.values();
  }

  private HttpResponse answer(Collection<LogDescription> listed, UUID identity) {
    return HttpResponses.json(
        identity,
        HttpResponses.object(
            identity,
            out -> {
              out.writeStringProperty("own", logs.own().name());
              out.writeArrayPropertyStart("logs");
              for (LogDescription log : listed) {
                out.writeStartObject();
                LogJson.writeFields(out, log);
                out.writeEndObject();
              }
              out.writeEndArray();
            }));
  }
}
