package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.AmbiguousLogException;
import io.varve.client.EventSchema;
import io.varve.client.FailedPreconditionException;
import io.varve.client.InvalidArgumentException;
import io.varve.client.LogMovedException;
import io.varve.client.RegisteredSchema;
import io.varve.client.SchemaCheck;
import io.varve.client.SchemaMode;
import io.varve.client.Schemas;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.SchemaJson;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Bodies;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Workers;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** {@code /v1/schemas}: manages a log's schemas and schema mode, and checks stored events. */
final class SchemasEndpoint {

  /** Above the node's limit, so that the error reports that limit. */
  static final int BODY_BYTES = 128 << 10;

  private static final String INHERIT = "inherit";

  private final Set<String> administrators;
  private final Workers working;

  SchemasEndpoint(Set<String> administrators, Workers working) {
    this.administrators = administrators;
    this.working = working;
  }

  CompletableFuture<HttpResponse> list(Exchange exchange) {
    Access.requireReadEverything(exchange.caller(), "viewing schemas");
    return call(
        exchange,
        schemas -> {
          SchemaMode mode = schemas.mode();
          List<RegisteredSchema> all = schemas.list();
          return out -> {
            out.writeStringProperty("mode", mode.word());
            out.writeArrayPropertyStart("schemas");
            for (RegisteredSchema schema : all) {
              out.writeStartObject();
              SchemaJson.writeFields(out, schema);
              out.writeEndObject();
            }
            out.writeEndArray();
          };
        });
  }

  CompletableFuture<HttpResponse> add(Exchange exchange) {
    requireAdministrator(exchange);
    return offered(exchange)
        .thenCompose(schema ->
            call(
                exchange,
                schemas -> {
                  boolean added = schemas.add(schema);
                  return out -> out.writeBooleanProperty("added", added);
                }));
  }

  CompletableFuture<HttpResponse> setMode(Exchange exchange) {
    requireAdministrator(exchange);
    String word =
        exchange
            .query()
            .word(
                "mode",
                exchange.query().required("mode"),
                "off",
                "warn",
                "enforce",
                "closed",
                INHERIT);
    return call(
        exchange,
        schemas -> {
          if (word.equals(INHERIT)) {
            schemas.clearMode();
          } else {
            schemas.setMode(SchemaMode.valueOf(word.toUpperCase(Locale.ROOT)));
          }
          SchemaMode mode = schemas.mode();
          return out -> out.writeStringProperty("mode", mode.word());
        });
  }

  CompletableFuture<HttpResponse> checkRegistered(Exchange exchange) {
    requireAdministrator(exchange);
    return check(exchange, Optional.empty());
  }

  CompletableFuture<HttpResponse> checkOffered(Exchange exchange) {
    requireAdministrator(exchange);
    return offered(exchange).thenCompose(schema -> check(exchange, Optional.of(schema)));
  }

  private CompletableFuture<HttpResponse> check(Exchange exchange, Optional<EventSchema> schema) {
    long after = exchange.query().position("after").orElse(0);
    return call(
        exchange,
        schemas -> {
          SchemaCheck part = schemas.checkPart(schema, after);
          return out -> SchemaJson.writeFields(out, part);
        });
  }

  private static CompletableFuture<EventSchema> offered(Exchange exchange) {
    String type = exchange.query().required("type");
    int generation = (int) exchange.query().number("generation", 1, Integer.MAX_VALUE).orElse(1);
    return exchange.json().thenApply(definition -> new EventSchema(type, generation, definition));
  }

  /** Required for checks too: a node runs only a few at a time, across all tenants. */
  private void requireAdministrator(Exchange exchange) {
    Access.requireAdministrator(exchange.caller(), administrators, "change and check schemas");
  }

  private CompletableFuture<HttpResponse> call(
      Exchange exchange, Function<Schemas, Json.Writing> work) {
    return LogCalls.answer(
        exchange,
        (client, identity) ->
            working.run(
                () -> HttpResponses.object(identity, withMappedErrors(work, client.schemas()))));
  }

  /** Maps the cluster's errors to this request's field names. */
  private static Json.Writing withMappedErrors(
      Function<Schemas, Json.Writing> work, Schemas schemas) {
    try {
      return work.apply(schemas);
    } catch (InvalidArgumentException e) {
      throw ProblemException.invalid(
          e.field().equals("schema.type") ? "type" : Bodies.BODY, String.valueOf(e.getMessage()));
    } catch (LogMovedException | AmbiguousLogException e) {
      throw e;
    } catch (FailedPreconditionException e) {
      throw new ProblemException(
          Problem.of(ProblemCode.FAILED_PRECONDITION, String.valueOf(e.getMessage())));
    }
  }
}
