package io.varve.client.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.varve.testing.logging.LogCapture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NettyThreadTest {
  @ParameterizedTest
  @CsvSource({"true, 0", "false, 1"})
  void rejectedTaskIsAnErrorUnlessTheClientIsClosing(boolean closing, int errors) {
    EventLoop loop = newLoop();
    EventLoop stopped = newLoop();
    stop(stopped);
    LogCapture log = CompletableFuture.supplyAsync(LogCapture::ofCurrentThread, loop).join();
    CompletableFuture<Void> ran = new CompletableFuture<>();
    try {
      Runnable task =
          () -> {
            var unusedNext = loop.submit(() -> ran.complete(null));
            if (closing) {
              var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
            }
            stopped.execute(() -> {});
          };
      assertThat(new NettyThread(loop).execute(task)).isTrue();
      ran.join();
    } finally {
      stop(loop);
      log.close();
    }

    assertThat(log.lines(NettyThread.class)).hasSize(errors);
  }

  private static void stop(EventLoop loop) {
    var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
  }

  private static EventLoop newLoop() {
    return new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()).next();
  }
}
