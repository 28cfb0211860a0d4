package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.varve.http.AllowedHosts;
import java.util.Objects;
import java.util.Set;

/** Refuses the pages of foreign sites, for a gateway that lets every caller do anything. */
public final class ForeignSites implements DecoratingHttpServiceFunction {
  private final AllowedHosts hosts;
  private final Cors cors;

  private ForeignSites(AllowedHosts hosts, Cors cors) {
    this.hosts = hosts;
    this.cors = cors;
  }

  /** Makes a server check each request, ahead of the decorators that it already has. */
  public static void refuse(ServerBuilder server, AllowedHosts hosts, Set<String> allowedOrigins) {
    // Armeria puts this name into requests without a Host header, which no browser sends.
    server.defaultHostname("localhost");
    server.decorator(new ForeignSites(hosts, new Cors(allowedOrigins)));
  }

  @Override
  public HttpResponse serve(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    String host = Objects.requireNonNullElse(request.authority(), "");
    // With TLS, a browser has checked the name against the certificate.
    if (!context.sessionProtocol().isTls() && !hosts.allowsHost(host)) {
      return refusal(
          "Host",
          "requests for the host '"
              + host
              + "'; use localhost or an IP address, or add the name"
              + " to allowedHosts");
    }
    String origin = request.headers().get(HttpHeaderNames.ORIGIN);
    if (origin != null && !cors.allows(origin) && !hosts.allowsOrigin(origin, host)) {
      return refusal(
          "Origin",
          "pages from '"
              + origin
              + "'; serve the page from localhost, or add its origin to"
              + " allowedOrigins");
    }
    return delegate.serve(context, request);
  }

  private static HttpResponse refusal(String header, String what) {
    return Access.denied(
            "this gateway trusts every caller, so it refuses "
                + what
                + " (varve dev: --allow-host NAME)",
            header)
        .problem()
        .toResponse();
  }
}
