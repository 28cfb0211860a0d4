package io.varve.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpRequestWriter;
import com.linecorp.armeria.common.util.EventLoopGroups;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class RequestBodyThreadTest {
  @Test
  void bodyIsConsumedOnItsConnectionsEventLoop() {
    EventLoopGroup group = EventLoopGroups.newEventLoopGroup(1);
    try {
      EventLoop connection = group.next();
      List<Boolean> onEventLoop = new CopyOnWriteArrayList<>();
      HttpRequestWriter body = HttpRequest.streaming(HttpMethod.POST, "/");
      HttpRequest request = body.peekData(data -> onEventLoop.add(connection.inEventLoop()));
      var context = ServiceRequestContext.builder(request).eventLoop(connection).build();
      body.write(HttpData.ofUtf8("event"));
      body.close();

      String read = SlowLinks.whileReceiving(context, request).aggregate().join().contentUtf8();

      assertThat(read).isEqualTo("event");
      assertThat(onEventLoop).containsExactly(true);
    } finally {
      var _ = group.shutdownGracefully();
    }
  }
}
