package io.varve.cli.gateway;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.net.http.HttpResponse;

/** Reads what gateways answer. */
public final class GatewayAnswers {
  private static final JsonMapper JSON = new JsonMapper();
  private static final int MAX_QUOTED = 500;

  private GatewayAnswers() {}

  /**
   * An answer's JSON.
   *
   * @throws GatewayException if it is none
   */
  public static JsonNode json(HttpResponse<String> answer) {
    try {
      return JSON.readTree(answer.body());
    } catch (IOException e) {
      throw refused("the gateway's answer is not JSON", answer);
    }
  }

  /** An answer that says no, with what it says. */
  public static GatewayException refused(String what, HttpResponse<String> answer) {
    String said = answer.body();
    String code = "";
    try {
      JsonNode problem = JSON.readTree(said);
      code = problem.path("code").asText();
      said = code + ": " + problem.path("detail").asText();
    } catch (IOException e) {
      // Then it is no problem in JSON, and shown as it is.
    }
    return GatewayException.refused(
        what
            + ": "
            + answer.statusCode()
            + " "
            + said.substring(0, Math.min(said.length(), MAX_QUOTED)).strip(),
        code);
  }

  /** What a failure says; some of the HTTP client's say nothing but their class. */
  public static String said(Throwable failure) {
    return failure.getMessage() == null ? failure.toString() : failure.getMessage();
  }
}
