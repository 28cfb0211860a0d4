package io.varve.cli.gateway;

import io.varve.client.internal.json.Json;
import java.net.http.HttpResponse;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Parses gateway responses. */
public final class GatewayResponses {
  private static final int MAX_QUOTED = 500;

  private GatewayResponses() {}

  /**
   * Parses the response body.
   *
   * @throws GatewayCallException if it is not JSON
   */
  public static JsonNode json(HttpResponse<String> answer) {
    try {
      return Json.MAPPER.readTree(answer.body());
    } catch (JacksonException e) {
      throw refused("the gateway's response is not JSON", answer);
    }
  }

  /** Converts an error response to an exception. */
  public static GatewayCallException refused(String what, HttpResponse<String> answer) {
    String said = answer.body();
    String code = "";
    try {
      JsonNode problem = Json.MAPPER.readTree(said);
      code = problem.path("code").asString("");
      said = code + ": " + problem.path("detail").asString("");
    } catch (JacksonException e) {
      // Not a JSON problem document: show the raw body.
    }
    return GatewayCallException.refused(
        what
            + ": "
            + answer.statusCode()
            + " "
            + said.substring(0, Math.min(said.length(), MAX_QUOTED)).strip(),
        code);
  }

  /** Returns the message, or the class name for HTTP client exceptions that have none. */
  public static String said(Throwable failure) {
    return failure.getMessage() == null ? failure.toString() : failure.getMessage();
  }
}
