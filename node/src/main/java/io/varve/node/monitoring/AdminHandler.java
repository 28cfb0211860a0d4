package io.varve.node.monitoring;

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
import io.varve.node.security.NodeTls;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the one request of a connection, and closes it. */
final class AdminHandler extends SimpleChannelInboundHandler<FullHttpRequest> {

  private static final Logger LOG = LoggerFactory.getLogger(AdminHandler.class);

  private static final String TEXT = "text/plain; charset=utf-8";
  private static final String INDEX =
      """
      /live     200 unless the process needs a restart
      /ready    200 while the node knows a leader and has caught up
      /metrics  Prometheus text exposition
      """;

  private final Optional<NodeTls> tls;
  private final NodeHealth health;
  private final Supplier<String> metrics;
  private final Executor renderer;

  AdminHandler(
      Optional<NodeTls> tls, NodeHealth health, Supplier<String> metrics, Executor renderer) {
    this.tls = tls;
    this.health = health;
    this.metrics = metrics;
    this.renderer = renderer;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
    boolean head = request.method().equals(HttpMethod.HEAD);
    if (request.decoderResult().isFailure()) {
      answer(context, HttpResponseStatus.BAD_REQUEST, TEXT, "malformed HTTP request\n", false);
    } else if (!head && !request.method().equals(HttpMethod.GET)) {
      answer(
          context,
          HttpResponseStatus.METHOD_NOT_ALLOWED,
          TEXT,
          "only GET and HEAD are allowed\n",
          false);
    } else {
      switch (new QueryStringDecoder(request.uri()).rawPath()) {
        case "/live" -> {
          String aside =
              health.aside().map(why -> "live, but it stands aside: " + why).orElse("live");
          health(context, aside, health.notLive().map(why -> "not live: " + why), head);
        }
        case "/ready" -> {
          List<String> remarks = health.remarks();
          String ready = remarks.isEmpty() ? "ready" : "ready, but " + String.join("; ", remarks);
          health(context, ready, health.notReady().map(why -> "not ready: " + why), head);
        }
        case "/metrics" -> metrics(context, head);
        case "/" -> answer(context, HttpResponseStatus.OK, TEXT, INDEX, head);
        default -> answer(context, HttpResponseStatus.NOT_FOUND, TEXT, "not found\n", head);
      }
    }
  }

  private static void health(
      ChannelHandlerContext context, String well, Optional<String> unwell, boolean head) {
    HttpResponseStatus status =
        unwell.isEmpty() ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE;
    answer(context, status, TEXT, unwell.orElse(well) + "\n", head);
  }

  private void metrics(ChannelHandlerContext context, boolean head) {
    SslHandler encrypted = context.pipeline().get(SslHandler.class);
    Optional<String> refusal =
        tls.flatMap(node ->
            encrypted == null
                ? Optional.of("this node serves its metrics by https only")
                : node.verdict(encrypted.engine().getSession()).refusal());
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
