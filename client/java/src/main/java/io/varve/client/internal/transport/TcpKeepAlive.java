package io.varve.client.internal.transport;

import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioChannelOption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketOption;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.Map;

/**
 * Enables TCP keepalive. gRPC's minimum ping interval is ten seconds, so a subscription to a
 * vanished node would otherwise stall for that long.
 */
final class TcpKeepAlive {

  /**
   * Probes after 3 s idle, then every second; three missed probes close the connection.
   *
   * <p>Looked up by name, because the constants are in the module jdk.net, which a custom runtime
   * image may lack.
   */
  private static final Map<String, Integer> TIMES =
      Map.of("TCP_KEEPIDLE", 3, "TCP_KEEPINTERVAL", 1, "TCP_KEEPCOUNT", 3);

  /** Empty if the timings cannot be set per socket; system defaults are hours long. */
  private static final Map<SocketOption<Integer>, Integer> OPTIONS = options();

  private TcpKeepAlive() {}

  private static Map<SocketOption<Integer>, Integer> options() {
    Map<SocketOption<Integer>, Integer> options = new HashMap<>();
    try (SocketChannel channel = SocketChannel.open()) {
      for (SocketOption<?> option : channel.supportedOptions()) {
        Integer value = TIMES.get(option.name());
        if (value != null && option.type() == Integer.class) {
          @SuppressWarnings("unchecked") // checked by option.type()
          SocketOption<Integer> number = (SocketOption<Integer>) option;
          options.put(number, value);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return options.size() == TIMES.size() ? Map.copyOf(options) : Map.of();
  }

  /** Whether the keepalive timings can be set per socket. */
  static boolean isSupported() {
    return !OPTIONS.isEmpty();
  }

  static void enable(NettyChannelBuilder builder) {
    if (isSupported()) {
      builder.withOption(ChannelOption.SO_KEEPALIVE, true);
      OPTIONS.forEach((option, value) -> builder.withOption(NioChannelOption.of(option), value));
    }
  }
}
