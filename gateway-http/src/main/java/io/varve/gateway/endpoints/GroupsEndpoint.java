package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.Group;
import io.varve.client.GroupStatus;
import io.varve.client.Groups;
import io.varve.client.internal.json.GroupJson;
import io.varve.client.internal.json.Json;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Query;
import io.varve.gateway.http.Workers;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/** {@code /v1/groups}: reports consumer group status, and resumes or skips parked sources. */
final class GroupsEndpoint {
  /** Selects a group defined on a log prefix. The request still applies to a single log. */
  static final String PREFIX = "logPrefix";

  private final Set<String> administrators;
  private final Workers working;

  GroupsEndpoint(Set<String> administrators, Workers working) {
    this.administrators = administrators;
    this.working = working;
  }

  CompletableFuture<HttpResponse> list(Exchange exchange) {
    Access.requireReadEverything(exchange.caller(), "viewing groups");
    return waiting(
        exchange,
        groups -> {
          List<Group> all = groups.list();
          return out -> {
            out.writeArrayPropertyStart("groups");
            for (Group group : all) {
              out.writeStartObject();
              GroupJson.writeFields(out, group);
              out.writeEndObject();
            }
            out.writeEndArray();
          };
        });
  }

  CompletableFuture<HttpResponse> describe(Exchange exchange) {
    Access.requireReadEverything(exchange.caller(), "viewing groups");
    int offset = (int) exchange.query().number("parkedOffset", 0, Integer.MAX_VALUE).orElse(0);
    return waiting(
        exchange,
        groups -> {
          GroupStatus status = groups.describe(name(exchange), offset);
          return out -> GroupJson.writeFields(out, status, Instant.now());
        });
  }

  CompletableFuture<HttpResponse> resume(Exchange exchange) {
    requireAdministrator(exchange.caller());
    Optional<String> source = exchange.query().text("source");
    return waiting(
        exchange,
        groups -> {
          long resumed =
              source
                  .map(one -> groups.resume(name(exchange), one))
                  .orElseGet(() -> groups.resumeAll(name(exchange)));
          return out -> out.writeNumberProperty("resumed", resumed);
        });
  }

  CompletableFuture<HttpResponse> skip(Exchange exchange) {
    requireAdministrator(exchange.caller());
    // Reports of expired events are parked under the empty source name.
    String source = exchange.query().text("source").orElse("");
    long upToVersion =
        Query.number("upToVersion", exchange.query().required("upToVersion"), 1, Long.MAX_VALUE);
    return waiting(
        exchange,
        groups -> {
          OptionalLong last = groups.skipUpTo(name(exchange), source, upToVersion);
          return out -> {
            out.writeBooleanProperty("skipped", last.isPresent());
            if (last.isPresent()) {
              out.writeNumberProperty("upToVersion", last.getAsLong());
            }
          };
        });
  }

  private void requireAdministrator(Caller caller) {
    Access.requireAdministrator(caller, administrators, "resume and skip");
  }

  private CompletableFuture<HttpResponse> waiting(
      Exchange exchange, Function<Groups, Json.Writing> work) {
    return call(
        exchange,
        (groups, identity) ->
            working.run(() -> HttpResponses.object(identity, work.apply(groups))));
  }

  static String name(Exchange exchange) {
    return String.valueOf(exchange.context().pathParam("name"));
  }

  /** Runs {@code call} on the groups that the request selects and responds with its JSON. */
  static CompletableFuture<HttpResponse> call(
      Exchange exchange, BiFunction<Groups, UUID, CompletableFuture<String>> call) {
    String log = ServedLogs.of(exchange).name();
    Optional<String> prefix = exchange.query().name(PREFIX);
    return LogCalls.answer(
        exchange,
        (client, identity) ->
            call.apply(
                prefix
                    .map(client.groups()::ofPrefix)
                    .map(all -> all.inLog(log))
                    .orElseGet(client::groups),
                identity));
  }
}
