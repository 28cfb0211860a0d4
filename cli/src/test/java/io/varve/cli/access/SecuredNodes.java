package io.varve.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.client.TlsOptions;
import io.varve.client.VarveClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Three in-process nodes, secured with the output of {@code varve certs}, whose log is captured.
 */
public final class SecuredNodes implements AutoCloseable {
  final Path secrets;
  public final CliNodes nodes;
  final String administrator;

  public SecuredNodes(Path directory) throws IOException {
    this(directory, any -> Map.of());
  }

  /** Starts the nodes with additional environment variables. */
  SecuredNodes(Path directory, Function<CliNodes, Map<String, String>> more) throws IOException {
    secrets = directory.resolve("secrets");
    makeCertificates();
    administrator = variables("administrator.sh").get("VARVE_TOKEN");
    nodes =
        new CliNodes(directory)
            .with(nodeVariables(secrets))
            .with(Map.of("VARVE_SECURITY_TOKEN_GRACE", "5s"));
    nodes.with(more.apply(nodes)).startAll();
  }

  void makeCertificates() {
    makeCertificates("*.varve-nodes");
  }

  void makeCertificates(String hosts) {
    Cli.Result made = new Cli().run("certs", "--out", secrets.toString(), "--host", hosts);
    assertThat(made.exit()).as(made.toString()).isZero();
  }

  /** Parses an environment file in the secrets directory. */
  Map<String, String> variables(String file) throws IOException {
    return variables(secrets.resolve(file));
  }

  public static Map<String, String> variables(Path file) throws IOException {
    return Pattern.compile("(?m)(\\w+)='?(.*?)'?$")
        .matcher(Files.readString(file))
        .results()
        .collect(Collectors.toMap(line -> line.group(1), line -> line.group(2)));
  }

  /** The environment of a node that uses these secrets. */
  public static Map<String, String> nodeVariables(Path secrets) throws IOException {
    Map<String, String> variables = new HashMap<>(variables(secrets.resolve("node.env")));
    variables.put("VARVE_TLS_CERTIFICATE_CHAIN", secrets + "/node/tls.crt");
    variables.put("VARVE_TLS_PRIVATE_KEY", secrets + "/node/tls.key");
    variables.put("VARVE_TLS_TRUSTED_CERTIFICATES", secrets + "/node/ca.crt");
    return variables;
  }

  /** The administrator's command line. */
  public Cli cli() throws IOException {
    return nodes.cli().with(variables("administrator.sh"));
  }

  /** Runs a command as the administrator, which must succeed; returns what it printed. */
  String administer(String words) throws IOException {
    Cli.Result result = cli().run((words + " --deadline 60").split(" "));
    assertThat(result.exit()).as(result.toString()).isZero();
    return result.out().strip();
  }

  /** Returns options that trust the cluster and present no client certificate. */
  TlsOptions trusting() {
    return TlsOptions.trusting(secrets.resolve("client/ca.crt"));
  }

  /**
   * Returns options that trust the cluster and present the certificate in this subdirectory of the
   * secrets.
   */
  TlsOptions showing(String name) {
    return trusting()
        .withCertificate(secrets.resolve(name + "/tls.crt"), secrets.resolve(name + "/tls.key"));
  }

  VarveClient.Builder client(String token) {
    return VarveClient.builder()
        .target(nodes.addresses())
        .deadline(Duration.ofMinutes(1))
        .tls(showing("client"))
        .token(token);
  }

  @Override
  public void close() {
    nodes.close();
  }
}
