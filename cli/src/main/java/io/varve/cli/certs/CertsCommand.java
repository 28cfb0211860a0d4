package io.varve.cli.certs;

import com.google.common.net.InetAddresses;
import io.varve.cli.command.CauseMessages;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve certs}: creates a cluster's certificates, tokens and configuration. */
@Command(
    name = "certs",
    sortOptions = false,
    description = {
      "Create a CA, certificates and initial tokens for a cluster.",
      "Running it again renews the certificates and keeps everything else."
    },
    footer = {
      "",
      "Examples:",
      "  varve certs --out secrets --members node-1.example,node-2.example,node-3.example"
    })
public final class CertsCommand implements Callable<Integer> {
  private static final int MAX_DAYS = 3_650;

  @Option(
      names = "--out",
      required = true,
      paramLabel = "DIR",
      description = "Output directory; made accessible to its owner only.")
  private Path out = Path.of("");

  @Option(
      names = "--members",
      split = ",",
      paramLabel = "HOST",
      description = "The machines of a new cluster. Also writes node.yaml and gateway.yaml.")
  private List<String> members = new ArrayList<>();

  @Option(
      names = "--host",
      split = ",",
      paramLabel = "NAME",
      description = "Further host names and IP addresses of the nodes.")
  private List<String> nodeHosts = new ArrayList<>();

  @Option(
      names = "--gateway-host",
      split = ",",
      paramLabel = "NAME",
      description = "Host names and IP addresses of the gateways, in addition to localhost.")
  private List<String> gatewayHosts = new ArrayList<>();

  @Option(
      names = "--days",
      paramLabel = "N",
      description = "Certificate validity in days. Default: 365.")
  private int days = 365;

  private final GlobalOptions globals;
  private final Console console;

  public CertsCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (days < 1 || days > MAX_DAYS) {
      throw new UsageException("--days must be 1 to " + MAX_DAYS + ": " + days);
    }
    members.forEach(this::requireMember);
    nodeHosts.forEach(host -> requireHost("--host", host));
    gatewayHosts.forEach(host -> requireHost("--gateway-host", host));
    String outcome;
    try {
      List<String> nodes = Stream.concat(members.stream(), nodeHosts.stream()).toList();
      outcome = Secrets.write(out, nodes, gatewayHosts, days) ? "renewed" : "made";
      if (!members.isEmpty()) {
        ClusterFiles.write(out, members);
      }
    } catch (IOException e) {
      throw CommandException.invalid("cannot write " + out + ": " + CauseMessages.of(e), "--out");
    }
    Output output = new Output(console, globals.json());
    output.result(
        fields -> {
          fields.writeStringProperty("outcome", outcome);
          fields.writeStringProperty("directory", out.toString());
        },
        "%s certificates in %s. To be the administrator in this shell: . %s"
            .formatted(outcome, out, out.resolve("administrator.sh")));
    Stream.concat(nodeHosts.stream(), gatewayHosts.stream())
        .filter(host -> host.matches("\\*\\.[^.]*"))
        .forEach(host ->
            output.remark(
                "varve: OpenSSL and Node.js ignore the wildcard '"
                    + host
                    + "', since only one label follows the '*': list each host too"));
    output.flush();
    return ExitCode.DONE.code();
  }

  private void requireMember(String host) {
    requireHost("--members", host);
    if (host.startsWith("*") || members.stream().filter(host::equalsIgnoreCase).count() > 1) {
      throw new UsageException("--members: '" + host + "' must name exactly one node's machine");
    }
  }

  private static void requireHost(String flag, String host) {
    if (!InetAddresses.isInetAddress(host) && !host.matches("(\\*\\.)?[A-Za-z0-9][A-Za-z0-9.-]*")) {
      throw new UsageException(
          flag + ": '" + host + "' is not a host name or IP address (without a port)");
    }
  }
}
