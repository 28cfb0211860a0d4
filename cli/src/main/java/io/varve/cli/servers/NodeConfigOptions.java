package io.varve.cli.servers;

import io.varve.cli.command.CommandException;
import io.varve.config.CacheSizes;
import io.varve.config.ConfigException;
import io.varve.config.Overrides;
import io.varve.node.NodeConfig;
import io.varve.node.memory.ProcessMemory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that load and override a node's configuration. */
public final class NodeConfigOptions {

  @Option(
      names = "--config",
      required = true,
      paramLabel = "FILE",
      description = "The node's YAML configuration file.")
  private Path config = Path.of("");

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "Override a configuration key, as in --set tuning.readWorkers=4. May be repeated."
              + " Flags override environment variables (VARVE_TUNING_READ_WORKERS), which override"
              + " the file.")
  private List<String> settings = new ArrayList<>();

  @Option(
      names = "--node-id",
      paramLabel = "ID",
      description = "This node's member id. Short for --set nodeId=ID.")
  private @Nullable String nodeId;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Data directory. Short for --set dataDirectory=DIR.")
  private @Nullable String data;

  /**
   * Reads the configuration.
   *
   * @throws CommandException if it is not valid
   */
  public NodeConfig load(Map<String, String> environment) {
    try {
      return NodeConfig.load(config, overrides(environment), ProcessMemory.ofNode(environment));
    } catch (ConfigException e) {
      throw CommandException.invalid(String.valueOf(e.getMessage()), "--config");
    }
  }

  /**
   * Reads the configured sizes before the node starts. Empty for a pipe, which can be read only
   * once.
   *
   * @throws ConfigException if the file or a size is not valid
   */
  Optional<CacheSizes> cacheSizes(Map<String, String> environment) {
    return Files.isRegularFile(config)
        ? Optional.of(NodeConfig.cacheSizes(config, overrides(environment)))
        : Optional.empty();
  }

  private Overrides overrides(Map<String, String> environment) {
    Overrides overrides = NodeConfig.overrides().environment(environment);
    settings.forEach(overrides::set);
    if (nodeId != null) {
      overrides.flag("--node-id", "nodeId", nodeId);
    }
    if (data != null) {
      overrides.flag("--data", "dataDirectory", data);
    }
    return overrides;
  }
}
