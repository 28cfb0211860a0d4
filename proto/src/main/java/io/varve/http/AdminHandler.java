package io.varve.http;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaderNames;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaderValues;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.QueryStringDecoder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.varve.metrics.Metrics;
import io.varve.tls.ServerTls;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the one request of a connection, and closes it. */
final class AdminHandler extends SimpleChannelInboundHandler<FullHttpRequest> {

  private static final Logger LOG = LoggerFactory.getLogger(AdminHandler.class);

  private static final String METRICS = "/metrics";
  private static final String TEXT = "text/plain; charset=utf-8";

  private final Optional<ServerTls> tls;
  private final Optional<AllowedHosts> hosts;
  private final Map<String, Supplier<HealthReport>> checks;
  private final Supplier<String> metrics;
  private final Executor renderer;

  AdminHandler(
      Optional<ServerTls> tls,
      Optional<AllowedHosts> hosts,
      Map<String, Supplier<HealthReport>> checks,
      Supplier<String> metrics,
      Executor renderer) {
    this.tls = tls;
    this.hosts = hosts;
    this.checks = checks;
    this.metrics = metrics;
    this.renderer = renderer;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
    boolean head = request.method().equals(HttpMethod.HEAD);
    String host = request.headers().get(HttpHeaderNames.HOST, "localhost");
    String origin = request.headers().get(HttpHeaderNames.ORIGIN);
    if (request.decoderResult().isFailure()) {
      answer(context, HttpResponseStatus.BAD_REQUEST, TEXT, "malformed HTTP request\n", false);
    } else if (!head && !request.method().equals(HttpMethod.GET)) {
      answer(
          context,
          HttpResponseStatus.METHOD_NOT_ALLOWED,
          TEXT,
          "only GET and HEAD are allowed\n",
          false);
    } else if (hosts.isPresent() && !hosts.get().allowsHost(host)) {
      String why =
          "this port trusts every caller, so it refuses requests for the host '"
              + host
              + "'; use localhost or an IP address\n";
      answer(context, HttpResponseStatus.FORBIDDEN, TEXT, why, head);
    } else if (hosts.isPresent() && origin != null && !hosts.get().allowsOrigin(origin, host)) {
      String why = "this port trusts every caller, so it refuses pages from '" + origin + "'\n";
      answer(context, HttpResponseStatus.FORBIDDEN, TEXT, why, head);
    } else {
      route(context, new QueryStringDecoder(request.uri()).rawPath(), head);
    }
  }

  private void route(ChannelHandlerContext context, String path, boolean head) {
    Supplier<HealthReport> check = checks.get(path);
    if (check != null) {
      HealthReport report = check.get();
      HttpResponseStatus status =
          report.healthy() ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE;
      answer(context, status, TEXT, report.text() + "\n", head);
    } else if (path.equals(METRICS)) {
      metrics(context, head);
    } else if (path.equals("/")) {
      String index =
          Stream.concat(checks.keySet().stream().sorted(), Stream.of(METRICS))
              .collect(Collectors.joining("\n", "", "\n"));
      answer(context, HttpResponseStatus.OK, TEXT, index, head);
    } else {
      answer(context, HttpResponseStatus.NOT_FOUND, TEXT, "not found\n", head);
    }
  }

  private void metrics(ChannelHandlerContext context, boolean head) {
    SslHandler encrypted = context.pipeline().get(SslHandler.class);
    Optional<String> refusal =
        tls.flatMap(server ->
            encrypted == null
                ? Optional.of("this port serves its metrics by https only")
                : server.refusal(encrypted.engine().getSession()));
    if (refusal.isPresent()) {
      answer(context, HttpResponseStatus.FORBIDDEN, TEXT, refusal.get() + "\n", head);
      return;
    }
    try {
      renderer.execute(() -> {
        String text;
        try {
          text = metrics.get();
        } catch (RuntimeException e) {
          LOG.warn("Cannot render the metrics", e);
          String why = "cannot render the metrics: " + e + "\n";
          answer(context, HttpResponseStatus.INTERNAL_SERVER_ERROR, TEXT, why, head);
          return;
        }
        answer(context, HttpResponseStatus.OK, Metrics.CONTENT_TYPE, text, head);
      });
    } catch (RejectedExecutionException e) {
      answer(
          context,
          HttpResponseStatus.SERVICE_UNAVAILABLE,
          TEXT,
          "too many concurrent metrics requests\n",
          head);
    }
  }

  private static void answer(
      ChannelHandlerContext context,
      HttpResponseStatus status,
      String type,
      String body,
      boolean head) {
    ByteBuf content = ByteBufUtil.writeUtf8(context.alloc(), body);
    int length = content.readableBytes();
    DefaultFullHttpResponse response =
        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, head ? content.clear() : content);
    response
        .headers()
        .set(HttpHeaderNames.CONTENT_TYPE, type)
        .set(HttpHeaderNames.CACHE_CONTROL, HttpHeaderValues.NO_STORE)
        .set("x-content-type-options", "nosniff")
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    if (status.equals(HttpResponseStatus.METHOD_NOT_ALLOWED)) {
      response.headers().set(HttpHeaderNames.ALLOW, "GET, HEAD");
    }
    HttpUtil.setContentLength(response, length);
    var _ = context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("A connection to the admin port failed", cause);
    var _ = context.close();
  }
}
