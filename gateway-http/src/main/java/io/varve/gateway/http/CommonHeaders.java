package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** Adds {@code nosniff} and, once known, the log identity to every response's headers. */
final class CommonHeaders implements DecoratingHttpServiceFunction {
  private final Function<ServiceRequestContext, Optional<UUID>> logIdentity;

  CommonHeaders(Function<ServiceRequestContext, Optional<UUID>> logIdentity) {
    this.logIdentity = logIdentity;
  }

  @Override
  public HttpResponse serve(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    context.setAdditionalResponseHeader("x-content-type-options", "nosniff");
    return delegate
        .serve(context, request)
        .mapHeaders(headers ->
            headers.contains(HttpResponses.LOG_IDENTITY)
                ? headers
                : logIdentity
                    .apply(context)
                    .map(identity ->
                        headers.toBuilder()
                            .set(HttpResponses.LOG_IDENTITY, identity.toString())
                            .build())
                    .orElse(headers));
  }
}
