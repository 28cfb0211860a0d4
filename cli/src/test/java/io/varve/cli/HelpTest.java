package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Programs;
import io.varve.testing.processes.QuickJava;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class HelpTest {
  @Test
  void helpLoadsNoServerOrNetworkClasses() {
    List<String> command = QuickJava.command(List.of("-verbose:class", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of(Varve.class.getName(), "--help"));

    assertThat(Programs.run(command))
        .contains("Print the position of the newest committed event", "] picocli.CommandLine ")
        .doesNotContain(
            "] io.varve.node.VarveNode",
            "] io.varve.gateway.Gateway ",
            "] io.grpc.",
            "] io.netty.",
            "] org.apache.ratis.",
            "] org.rocksdb.");
  }
}
