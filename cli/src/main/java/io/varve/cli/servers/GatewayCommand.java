package io.varve.cli.servers;

import io.varve.cli.command.CauseMessages;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.doctor.ClusterDiagnosis;
import io.varve.config.ConfigException;
import io.varve.config.MemoryBudget;
import io.varve.config.Overrides;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.GatewayConfigFile;
import io.varve.gateway.GatewayHeap;
import io.varve.node.memory.MemoryReport;
import io.varve.node.memory.ProcessMemory;
import io.varve.node.memory.ServerKind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve gateway}: runs a gateway in this process. */
@Command(
    name = "gateway",
    sortOptions = false,
    description = {
      "Run a gateway (HTTP and Server-Sent Events for a cluster) until SIGTERM or Ctrl-C.",
      "Prints a line starting with 'ready' once it is listening. A cluster may have any"
          + " number of gateways, and clients can switch between them."
    })
public final class GatewayCommand implements Callable<Integer> {

  @Option(
      names = "--config",
      required = true,
      paramLabel = "FILE",
      description = "The gateway's YAML configuration file.")
  private Path config = Path.of("");

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "Override a configuration key, as in --set streams.heartbeat=10s. May be"
              + " repeated. Flags override environment variables (VARVE_STREAMS_HEARTBEAT), which"
              + " override the file.")
  private List<String> settings = new ArrayList<>();

  private final Console console;

  public GatewayCommand(Console console) {
    this.console = console;
  }

  @Override
  public Integer call() throws InterruptedException {
    GatewayConfig loaded;
    try {
      Overrides overrides = GatewayConfigFile.overrides().environment(console.environment());
      settings.forEach(overrides::set);
      MemoryBudget memory =
          ProcessMemory.of(ServerKind.GATEWAY, console.environment()).requireWithinLimit();
      GatewayConfig configured = GatewayConfigFile.load(config, overrides, memory);
      MemoryReport.log(memory);
      loaded = GatewayHeap.fit(configured, memory);
    } catch (ConfigException e) {
      throw CommandException.invalid(String.valueOf(e.getMessage()), "--config");
    }
    try (Gateway gateway = start(loaded)) {
      console.lifetime().onStop(gateway::close);
      console.out().println("ready http=" + gateway.uri().getAuthority());
      console.out().flush();
      console.lifetime().awaitStop();
    }
    return ExitCode.DONE.code();
  }

  private static Gateway start(GatewayConfig settings) {
    try {
      return Gateway.start(settings, ClusterDiagnosis.of(settings));
    } catch (RuntimeException e) {
      throw CommandException.refused("the gateway cannot start: " + CauseMessages.of(e));
    }
  }
}
