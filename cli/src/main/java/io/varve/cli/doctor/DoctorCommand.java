package io.varve.cli.doctor;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GatewayHttp;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.cli.command.Version;
import io.varve.cli.doctor.Finding.Severity;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.NodeReport;
import io.varve.config.ConfigException;
import io.varve.config.HostAndPort;
import io.varve.config.Overrides;
import io.varve.node.NodeConfig;
import io.varve.node.memory.ProcessMemory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve doctor}: diagnoses problems and suggests fixes. */
@Command(
    name = "doctor",
    sortOptions = false,
    description = {
      "Diagnose a cluster, node or machine, and suggest fixes.",
      "With --config, checks that node's settings, disk, ports and host names, whether"
          + " it is running or not, and queries the members. Otherwise queries the nodes in"
          + " --target."
    },
    footer = {
      "",
      "Exits with 1 if any finding has the severity 'problem'.",
      "",
      "Examples:",
      "  varve doctor --target node-1.example:4520",
      "  varve doctor --config /etc/varve/node.yaml",
      "  varve doctor --config /etc/varve/node.yaml --bundle support.zip"
    })
public final class DoctorCommand implements Callable<Integer> {

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Configuration file of a node that runs, or will run, on this machine.")
  private @Nullable Path file;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "Apply a configuration override that the node is started with, such as --set"
              + " nodeId=node-2. May be repeated.")
  private List<String> settings = new ArrayList<>();

  @Option(
      names = "--bundle",
      paramLabel = "FILE.zip",
      description =
          "Also write the findings and the nodes' reports to a new support bundle. It"
              + " contains no events and no secrets.")
  private @Nullable Path bundle;

  private final GlobalOptions globals;
  private final Console console;

  public DoctorCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() throws InterruptedException {
    Output output = new Output(console, globals.json());
    List<Finding> findings = new ArrayList<>();
    Optional<NodeConfig> config = file == null ? Optional.empty() : load(file, findings);
    boolean named = file == null || globals.namesTarget(console.environment());
    Set<String> addresses = new LinkedHashSet<>();
    config.ifPresent(node -> {
      addresses.add(here(node));
      node.members().forEach(member -> addresses.add(member.clientAddress()));
      node.joining().ifPresent(joining -> addresses.addAll(joining.contacts()));
    });
    if (named) {
      addresses.addAll(List.of(globals.target(console.environment()).split(",")));
    }
    Survey survey =
        Survey.ask(
            addresses,
            this::connect,
            globals.tls(console.environment()).map(GatewayHttp::context),
            globals.deadline());
    config.ifPresent(node -> findings.addAll(local(node, survey)));
    if (!addresses.isEmpty()) {
      findings.addAll(ClusterDiagnosis.findings(survey, named, this::connect, globals.deadline()));
    }
    // Most severe first.
    findings.sort(Comparator.comparing(Finding::severity).reversed());
    findings.forEach(finding -> output.line(output.json() ? finding.json() : finding.text()));
    if (bundle != null) {
      write(bundle, findings, survey, config);
    }
    output.flush();
    boolean wrong = findings.stream().anyMatch(one -> one.severity() == Severity.PROBLEM);
    return (wrong ? ExitCode.REFUSED : ExitCode.DONE).code();
  }

  private Optional<NodeConfig> load(Path from, List<Finding> findings) {
    try {
      NodeConfig config =
          NodeConfig.load(from, overrides(), ProcessMemory.ofNode(console.environment()));
      findings.add(Finding.accepted(from.toString()));
      return Optional.of(config);
    } catch (ConfigException e) {
      findings.add(Finding.refused(String.valueOf(e.getMessage())));
      return Optional.empty();
    }
  }

  private Overrides overrides() {
    Overrides overrides = NodeConfig.overrides().environment(console.environment());
    settings.forEach(overrides::set);
    return overrides;
  }

  private List<Finding> local(NodeConfig node, Survey survey) {
    boolean runs = survey.reportAt(node.nodeId(), here(node)).isPresent();
    List<Finding> findings = new ArrayList<>();
    if (!runs) {
      findings.addAll(MachineCheckup.of(console.environment()));
    }
    findings.addAll(DiskCheckup.of(node, survey.clusterWithout(node.nodeId()), runs));
    findings.addAll(NetworkCheckup.of(node, survey, runs));
    return findings;
  }

  /** Returns the address for connecting to a node on this machine. */
  private static String here(NodeConfig node) {
    HostAndPort listen = node.listen();
    InetAddress address =
        new InetSocketAddress(listen.host(), 0).getAddress(); // null = no such name
    return address != null && address.isAnyLocalAddress()
        ? new HostAndPort("127.0.0.1", listen.port()).text()
        : listen.text();
  }

  /** Creates a client pinned to one node. */
  private VarveClient connect(String address) {
    try {
      return globals.client(console.environment(), address).learnAddresses(false).build();
    } catch (IllegalArgumentException e) {
      throw new UsageException("--target: " + e.getMessage());
    }
  }

  private void write(Path to, List<Finding> findings, Survey survey, Optional<NodeConfig> config)
      throws InterruptedException {
    try (Bundle file = Bundle.create(to)) {
      file.add("release.txt", new Version().getVersion()[0] + ", Java " + Runtime.version() + "\n");
      file.findings(findings);
      file.nodes(survey);
      if (this.file != null) {
        file.settings(this.file, this::overrides);
      }
      Optional<NodeReport> here =
          config.flatMap(node -> survey.reportAt(node.nodeId(), here(node)));
      if (here.isPresent()) {
        file.threads(here.get());
      }
    } catch (FileAlreadyExistsException e) {
      throw CommandException.invalid(to + " exists; name another file", "--bundle");
    } catch (IOException e) {
      throw CommandException.invalid("cannot write " + to + ": " + e.getMessage(), "--bundle");
    }
    console.err().println("wrote " + to + "; it contains no events and no secrets");
  }
}
