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
 * Has the operating system ask whether the other end of an idle connection is there. gRPC asks
 * after ten seconds at the earliest; a subscription whose node has vanished would be silent for so
 * long.
 */
final class TcpKeepAlive {

  /**
   * Asked after 3 s without a word, then every second; three questions without an answer end it.
   *
   * <p>By name, as the constants are in the module jdk.net, which an application's own runtime
   * image may lack.
   */
  private static final Map<String, Integer> TIMES =
      Map.of("TCP_KEEPIDLE", 3, "TCP_KEEPINTERVAL", 1, "TCP_KEEPCOUNT", 3);

  /** Empty where a process cannot choose the times; the system's own are in the hours. */
  private static final Map<SocketOption<Integer>, Integer> OPTIONS = options();

  private TcpKeepAlive() {}

  private static Map<SocketOption<Integer>, Integer> options() {
    Map<SocketOption<Integer>, Integer> options = new HashMap<>();
    try (SocketChannel channel = SocketChannel.open()) {
      for (SocketOption<?> option : channel.supportedOptions()) {
        Integer value = TIMES.get(option.name());
        if (value != null && option.type() == Integer.class) {
          @SuppressWarnings("unchecked") // as its type says
          SocketOption<Integer> number = (SocketOption<Integer>) option;
          options.put(number, value);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return options.size() == TIMES.size() ? Map.copyOf(options) : Map.of();
  }

  /** Whether the system lets this process choose the times. */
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
