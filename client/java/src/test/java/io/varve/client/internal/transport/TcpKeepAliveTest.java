package io.varve.client.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;

@Tag("integration")
class TcpKeepAliveTest {

  /** Prints whether the options were found, in a JVM of its own. */
  static final class Program {

    private Program() {}

    public static void main(String[] args) {
      TcpKeepAlive.enable(NettyChannelBuilder.forAddress("localhost", 1));
      System.out.println("supported: " + TcpKeepAlive.isSupported());
    }
  }

  @Test
  void keepAliveOptionsAreSupportedOnLinux() throws Exception {
    assertThat(run())
        .matches(OS.LINUX.isCurrentOs() ? "supported: true\n" : "supported: (true|false)\n");
  }

  @Test
  void keepAliveOptionsAreSkippedWithoutJdkNetModule() throws Exception {
    assertThat(run("--limit-modules", "java.se,jdk.unsupported")).isEqualTo("supported: false\n");
  }

  private static String run(String... flags) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("--enable-native-access=ALL-UNNAMED");
    command.addAll(List.of(flags));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Program.class.getName()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
