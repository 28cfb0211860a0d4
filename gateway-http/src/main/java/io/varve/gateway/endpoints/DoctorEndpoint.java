package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.MediaType;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import io.varve.gateway.http.Workers;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** {@code GET /v1/doctor}. It has no log identity, so that it works without a majority. */
final class DoctorEndpoint implements Endpoint {
  private final CachedCall<String> findings;

  DoctorEndpoint(Diagnosis diagnosis, Workers workers) {
    this.findings = new CachedCall<>(() -> workers.run(() -> json(diagnosis)));
  }

  private static String json(Diagnosis diagnosis) {
    try {
      return "{\"findings\":[" + String.join(",", diagnosis.findings()) + "]}";
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CompletionException(e);
    }
  }

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    Access.requireOperator(exchange.caller(), "viewing the cluster's health");
    return findings
        .get()
        .thenApply(
            json -> HttpResponses.bytes(MediaType.JSON, HttpData.ofUtf8(json), headers -> {}));
  }
}
