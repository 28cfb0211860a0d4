package io.varve.cli.kubernetes;

import io.varve.cli.command.CauseMessages;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve kubernetes-secrets}: run by the Helm chart's and Kustomize's jobs. */
@Command(
    name = "kubernetes-secrets",
    sortOptions = false,
    description = {
      "In a pod, create a cluster's missing Secrets and renew its certificates.",
      "The Helm chart and the Kustomize files run this command for you."
    },
    footer = {"", "Examples:", "  varve kubernetes-secrets --name varve --tokens --signing-keys"})
public final class KubernetesSecretsCommand implements Callable<Integer> {

  @Option(
      names = "--name",
      required = true,
      paramLabel = "NAME",
      description = "Prefix of the Secrets' names.")
  private String name = "";

  @Option(names = "--tokens", description = "Create the administrator, backup and gateway tokens.")
  private boolean tokens;

  @Option(names = "--signing-keys", description = "Create the gateways' signing keys.")
  private boolean signingKeys;

  @Option(
      names = "--host",
      split = ",",
      paramLabel = "NAME",
      description = "DNS names of the nodes. Without them, no certificates are issued.")
  private List<String> nodeHosts = new ArrayList<>();

  @Option(
      names = "--gateway-host",
      split = ",",
      paramLabel = "NAME",
      description = "DNS names of the gateways.")
  private List<String> gatewayHosts = new ArrayList<>();

  @Option(
      names = "--days",
      paramLabel = "N",
      description = "Certificate validity in days. Default: 730.")
  private int days = 730;

  @Option(
      names = "--authorities",
      split = ",",
      paramLabel = "NAME",
      description = "The CAs to trust; the first signs. Default: the current ones.")
  private List<String> authorities = new ArrayList<>();

  @Option(names = "--route-trust", description = "Also store the CAs for an OpenShift Route.")
  private boolean routeTrust;

  private final GlobalOptions globals;
  private final Console console;

  public KubernetesSecretsCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() throws InterruptedException {
    List<String> written;
    try (KubernetesApi api = KubernetesApi.ofPod(console.environment())) {
      written = run(api, Instant.now());
    } catch (IOException e) {
      throw CommandException.refused("cannot update the Secrets: " + CauseMessages.of(e));
    }
    Output output = new Output(console, globals.json());
    output.result(
        fields ->
            fields
                .writeName("written")
                .writeArray(written.toArray(String[]::new), 0, written.size()),
        written.isEmpty() ? "nothing to create or renew" : "wrote " + String.join(", ", written));
    output.flush();
    return ExitCode.DONE.code();
  }

  /** Returns the names of the objects that were created or changed. */
  List<String> run(KubernetesApi api, Instant now) throws IOException, InterruptedException {
    Installation installation = new Installation(api, name);
    Path scratch = Files.createTempDirectory("varve-secrets");
    try {
      if (signingKeys) {
        Tokens.createSigningKeys(installation, scratch);
      }
      if (tokens) {
        Tokens.createTokens(installation);
      }
      // Last: pods wait for their certificate's volume, and then find the other Secrets.
      if (!nodeHosts.isEmpty()) {
        updateCertificates(installation, scratch, now);
      }
    } finally {
      FileTrees.delete(scratch);
    }
    return installation.written();
  }

  private void updateCertificates(Installation installation, Path scratch, Instant now)
      throws IOException, InterruptedException {
    Certificates certificates =
        new Certificates(
            installation,
            Map.of(
                "tls", nodeHosts,
                "gateway-tls", gatewayHosts,
                "client-tls", List.of(name + "-client")),
            scratch);
    Optional<String> given = certificates.given();
    if (given.isPresent()) {
      String finding = given.get() + " is not from a CA in the Secret " + name + "-authorities";
      if (!authorities.isEmpty()) {
        throw CommandException.refused(
            finding
                + ": keep your own certificates with the chart's tls.mode=given, or delete their"
                + " Secrets and the ConfigMap "
                + name
                + "-trust");
      }
      console.err().println("varve: " + finding + ", so renewing the certificates is up to you");
      return;
    }
    String trusted =
        certificates.update(
            authorities.isEmpty() ? certificates.currentAuthorities() : authorities, days, now);
    if (routeTrust) {
      // OpenShift reads a Route's authorities only from this key of a Secret.
      installation.secret("route-trust").write(Map.of("tls.crt", trusted));
    }
  }
}
