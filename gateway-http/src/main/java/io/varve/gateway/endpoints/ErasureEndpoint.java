package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.AmbiguousLogException;
import io.varve.client.ErasedFields;
import io.varve.client.Erasures;
import io.varve.client.FailedPreconditionException;
import io.varve.client.Head;
import io.varve.client.LogMovedException;
import io.varve.client.PermissionDeniedException;
import io.varve.client.internal.json.ErasureJson;
import io.varve.client.internal.json.FilterJson;
import io.varve.client.internal.json.Json;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Bodies;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Problems;
import io.varve.gateway.http.Query;
import io.varve.gateway.http.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** {@code /v1/erasures}: erases events or fields, and reports purge status. Administrators only. */
final class ErasureEndpoint {
  static final String[] PARAMETERS = {"dryRun"};

  private static final String UP_TO_POSITION = "upToPosition";
  private static final List<String> OPTIONS = List.of("reason", "fields", UP_TO_POSITION);
  private static final List<String> SELECTIONS = List.of("source", "prefix", "filter", "positions");
  private static final List<String> FIELD_KINDS = List.of("data", "metadata", "tagNames");

  private final Set<String> administrators;
  private final Workers working;

  ErasureEndpoint(Set<String> administrators, Workers working) {
    this.administrators = administrators;
    this.working = working;
  }

  /** The selection is in the body because it may hold personal data and URLs are logged. */
  CompletableFuture<HttpResponse> erase(Exchange exchange) {
    String by = administrator(exchange);
    boolean dryRun = exchange.query().flag("dryRun");
    return exchange
        .json()
        .thenCompose(text -> {
          JsonNode body = parse(text);
          Erasures.Selection selection = selection(body);
          String reason = dryRun ? "" : text(body, "reason");
          OptionalLong bound = upToPosition(body);
          Function<Erasures, Json.Writing> work =
              body.has("fields")
                  ? ofFields(selection, fields(body.get("fields")), dryRun, reason, by)
                  : ofEvents(selection, bound.isPresent(), dryRun, reason, by);
          return answer(
              exchange,
              (erasures, head) -> {
                if (bound.isEmpty() && !dryRun) {
                  return work.apply(erasures);
                }
                long upTo = Math.min(head, bound.orElse(head));
                Json.Writing report = work.apply(erasures.upToPosition(upTo));
                return out -> {
                  report.to(out);
                  out.writeNumberProperty(UP_TO_POSITION, upTo);
                };
              });
        });
  }

  private static Function<Erasures, Json.Writing> ofFields(
      Erasures.Selection selection, ErasedFields fields, boolean dryRun, String reason, String by) {
    return erasures -> {
      try {
        Erasures.FieldReport report =
            dryRun
                ? erasures.previewFields(selection, fields)
                : erasures.eraseFields(selection, fields, reason, by);
        return out -> ErasureJson.writeFields(out, report, dryRun);
      } catch (FailedPreconditionException e) {
        throw Problems.exposePrecondition(e);
      }
    };
  }

  private static Function<Erasures, Json.Writing> ofEvents(
      Erasures.Selection selection, boolean bounded, boolean dryRun, String reason, String by) {
    return erasures -> {
      try {
        Erasures.Report report =
            dryRun ? erasures.preview(selection) : erasures.erase(selection, reason, by);
        return out -> ErasureJson.writeFields(out, report, dryRun);
      } catch (FailedPreconditionException e) {
        throw bounded
                || (selection instanceof Erasures.Selection.Matching matching
                    && matching.filter().hasFields())
            ? Problems.exposePrecondition(e)
            : e;
      }
    };
  }

  CompletableFuture<HttpResponse> status(Exchange exchange) {
    return status(exchange, Erasures::status);
  }

  CompletableFuture<HttpResponse> purge(Exchange exchange) {
    return status(exchange, Erasures::purge);
  }

  private CompletableFuture<HttpResponse> status(
      Exchange exchange, Function<Erasures, Erasures.Status> ask) {
    administrator(exchange);
    return answer(
        exchange,
        (erasures, _) -> {
          Erasures.Status status = ask.apply(erasures);
          return out -> ErasureJson.writeFields(out, status);
        });
  }

  /** Responds with the result of {@code work}, which gets the log's erasures and its head. */
  private CompletableFuture<HttpResponse> answer(
      Exchange exchange, BiFunction<Erasures, Long, Json.Writing> work) {
    return ServedLogs.of(exchange)
        .call(
            exchange.expectedIdentity(),
            client ->
                working.run(() -> {
                  Head head = client.head();
                  UUID identity = head.logIdentity();
                  try {
                    return HttpResponses.json(
                        identity,
                        HttpResponses.object(
                            identity, work.apply(client.erasures(), head.position())));
                  } catch (LogMovedException | AmbiguousLogException e) {
                    throw e;
                  } catch (PermissionDeniedException | FailedPreconditionException e) {
                    // An administrator can fix these, so do not mask them as gateway errors.
                    throw Access.denied(
                        "the cluster denied this gateway access: " + e.getMessage(), "");
                  }
                }));
  }

  private String administrator(Exchange exchange) {
    return Access.administratorId(exchange.caller(), administrators, "erase");
  }

  private static JsonNode parse(String text) {
    try {
      return Json.STRICT.readTree(text);
    } catch (JacksonException e) {
      throw ProblemException.invalid(
          Bodies.BODY, "the body is not JSON: " + e.getOriginalMessage());
    }
  }

  private static Erasures.Selection selection(JsonNode body) {
    body.propertyNames()
        .forEach(name -> {
          if (!SELECTIONS.contains(name) && !OPTIONS.contains(name)) {
            throw ProblemException.invalid(
                Query.shortened(name),
                "unknown field; expected one of "
                    + String.join(", ", OPTIONS)
                    + ", "
                    + String.join(", ", SELECTIONS));
          }
        });
    List<String> named = SELECTIONS.stream().filter(body::has).toList();
    if (named.size() != 1) {
      throw ProblemException.invalid(
          Bodies.BODY, "the body must have exactly one of " + String.join(", ", SELECTIONS));
    }
    return switch (named.get(0)) {
      case "source" -> new Erasures.Selection.Source(text(body, "source"));
      case "prefix" -> new Erasures.Selection.Prefix(text(body, "prefix"));
      case "filter" ->
          new Erasures.Selection.Matching(
              FilterJson.readFilter(Json.MAPPER.writeValueAsString(body.get("filter"))));
      default -> new Erasures.Selection.Positions(positions(body.get("positions")));
    };
  }

  private static ErasedFields fields(JsonNode fields) {
    if (!fields.isObject()
        || !fields.properties().stream().allMatch(one -> FIELD_KINDS.contains(one.getKey()))) {
      throw ProblemException.invalid(
          "fields", "'fields' must be an object with any of " + String.join(", ", FIELD_KINDS));
    }
    try {
      return new ErasedFields(
          texts(fields, "data"), texts(fields, "metadata"), texts(fields, "tagNames"));
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid("fields", String.valueOf(e.getMessage()));
    }
  }

  private static List<String> texts(JsonNode fields, String kind) {
    JsonNode array = fields.path(kind);
    if (!array.isMissingNode()
        && !(array.isArray() && array.valueStream().allMatch(JsonNode::isString))) {
      throw ProblemException.invalid(
          "fields." + kind, "'fields." + kind + "' must be an array of strings");
    }
    return array.valueStream().map(JsonNode::asString).toList();
  }

  private static List<Long> positions(JsonNode array) {
    List<Long> positions = new ArrayList<>();
    array.forEach(
        one -> positions.add(one.isIntegralNumber() && one.canConvertToLong() ? one.asLong() : 0));
    if (!array.isArray()
        || positions.isEmpty()
        || positions.size() > 4_096
        || positions.stream().anyMatch(one -> one < 1)) {
      throw ProblemException.invalid(
          "positions", "'positions' must be an array of 1 to 4096 positive integers");
    }
    return positions;
  }

  private static OptionalLong upToPosition(JsonNode body) {
    JsonNode position = body.path(UP_TO_POSITION);
    if (position.isMissingNode()) {
      return OptionalLong.empty();
    }
    if (!position.isIntegralNumber() || !position.canConvertToLong() || position.asLong() < 0) {
      throw ProblemException.invalid(
          UP_TO_POSITION, "'" + UP_TO_POSITION + "' must be an integer of 0 or more");
    }
    return OptionalLong.of(position.asLong());
  }

  private static String text(JsonNode body, String name) {
    if (!body.path(name).isString() || body.get(name).asString().isEmpty()) {
      throw ProblemException.invalid(name, "'" + name + "' must be a non-empty string");
    }
    String text = body.get(name).asString();
    if (Json.halfSurrogate(text, 0) >= 0) {
      throw ProblemException.invalid(
          name, "'" + name + "' is not valid Unicode: it contains an unpaired surrogate");
    }
    return text;
  }
}
