package io.varve.cli.gateway;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.net.http.HttpResponse;

/** Parses gateway responses. */
public final class GatewayResponses {
  private static final JsonMapper JSON = new JsonMapper();
  private static final int MAX_QUOTED = 500;

  private GatewayResponses() {}

  /**
   * Parses the response body.
   *
   * @throws GatewayCallException if it is not JSON
   */
  public static JsonNode json(HttpResponse<String> answer) {
    try {
      return JSON.readTree(answer.body());
    } catch (IOException e) {
      throw refused("the gateway's response is not JSON", answer);
    }
  }

  /** Converts an error response to an exception. */
  public static GatewayCallException refused(String what, HttpResponse<String> answer) {
    String said = answer.body();
    String code = "";
    try {
      JsonNode problem = JSON.readTree(said);
      code = problem.path("code").asText();
      said = code + ": " + problem.path("detail").asText();
    } catch (IOException e) {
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
