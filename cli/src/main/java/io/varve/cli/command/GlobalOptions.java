package io.varve.cli.command;

import io.varve.client.TlsOptions;
import io.varve.client.VarveClient;
import io.varve.config.DurationText;
import io.varve.demo.DemoPorts;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The flags every command takes, before or after its name. */
public final class GlobalOptions {

  private static final Duration MIN_DEADLINE = Duration.ofMillis(1);
  private static final Duration MAX_DEADLINE = Duration.ofDays(1);
  private static final String DEADLINE_RANGE = "1ms to 1d";

  @Option(
      names = "--target",
      paramLabel = "HOST:PORT[,…]",
      scope = ScopeType.INHERIT,
      description = "Nodes to connect to. Default: VARVE_TARGET, else the demo's nodes.")
  private @Nullable String target;

  @Option(
      names = "--json",
      scope = ScopeType.INHERIT,
      description = "Print results as JSON, one object per line.")
  private boolean json;

  @Option(
      names = "--deadline",
      paramLabel = "DURATION",
      converter = DeadlineConverter.class,
      scope = ScopeType.INHERIT,
      description = "Timeout for each call, including retries. Default: 10s.")
  private @Nullable Duration deadline;

  @Option(
      names = "--token",
      paramLabel = "TOKEN",
      scope = ScopeType.INHERIT,
      description =
          "Access token, sent with every call. Default: VARVE_TOKEN, which unlike this flag"
              + " is hidden from other users of this machine.")
  private @Nullable String token;

  @Option(
      names = "--tls-ca",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description =
          "Use TLS and trust the CA certificates in this PEM file. Default: VARVE_TLS_CA.")
  private @Nullable Path tlsAuthorities;

  @Option(
      names = "--tls-cert",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "Use TLS and present this PEM certificate chain. Default: VARVE_TLS_CERT.")
  private @Nullable Path tlsCertificate;

  @Option(
      names = "--tls-key",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "The certificate's private key (PEM). Default: VARVE_TLS_KEY.")
  private @Nullable Path tlsKey;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help and exit.")
  @SuppressWarnings("unused") // picocli itself acts on it.
  private boolean help;

  public boolean json() {
    return json;
  }

  /** Whether a flag or the environment sets the target. */
  public boolean namesTarget(Map<String, String> environment) {
    return target != null || !environment.getOrDefault("VARVE_TARGET", "").isBlank();
  }

  /** Says where the target came from, unless the user has typed it. */
  public Optional<String> originOfTarget(Map<String, String> environment) {
    if (target != null) {
      return Optional.empty();
    }
    return Optional.of(
        namesTarget(environment)
            ? "The target is from VARVE_TARGET."
            : "The default target is the demo: start it with 'varve demo', or set --target or VARVE_TARGET. An installed node usually has port 4520.");
  }

  /** Returns the nodes to connect to, as comma-separated HOST:PORT. */
  public String target(Map<String, String> environment) {
    if (target != null) {
      return target;
    }
    String named = environment.getOrDefault("VARVE_TARGET", "");
    return named.isBlank() ? DemoPorts.defaults().clientAddresses() : named;
  }

  /**
   * Returns a client builder configured from the flags.
   *
   * @throws UsageException if the flags conflict
   */
  VarveClient.Builder client(Map<String, String> environment) {
    return client(environment, target(environment));
  }

  /** Returns a client builder for another target, given as comma-separated HOST:PORT. */
  public VarveClient.Builder client(Map<String, String> environment, String target) {
    VarveClient.Builder builder = VarveClient.builder().target(target).deadline(deadline());
    tls(environment).ifPresent(builder::tls);
    token(builder, environment);
    return builder;
  }

  /**
   * Creates an HTTP client for gateways from the TLS flags.
   *
   * @throws UsageException if the flags conflict or the files are unusable
   */
  public HttpClient http(Map<String, String> environment) {
    return GatewayHttp.client(tls(environment));
  }

  /**
   * Returns the timeout for one call.
   *
   * @throws UsageException if it is out of range
   */
  public Duration deadline() {
    return deadline(Duration.ofSeconds(10));
  }

  /** Like {@link #deadline()}, with another default. */
  public Duration deadline(Duration otherwise) {
    if (deadline == null) {
      return otherwise;
    }
    if (deadline.compareTo(MIN_DEADLINE) < 0 || deadline.compareTo(MAX_DEADLINE) > 0) {
      throw new UsageException(
          "--deadline must be " + DEADLINE_RANGE + ": " + DurationText.format(deadline));
    }
    return deadline;
  }

  private void token(VarveClient.Builder builder, Map<String, String> environment) {
    boolean given = token != null;
    String value = token != null ? token : environment.getOrDefault("VARVE_TOKEN", "");
    if (!given && value.isEmpty()) {
      return;
    }
    try {
      builder.token(value);
    } catch (IllegalArgumentException e) {
      throw new UsageException((given ? "--token: " : "VARVE_TOKEN: ") + e.getMessage());
    }
  }

  /** Returns the TLS options from the flags or environment; empty = plaintext. */
  public Optional<TlsOptions> tls(Map<String, String> environment) {
    Optional<Path> authorities = file(tlsAuthorities, environment.get("VARVE_TLS_CA"));
    Optional<Path> certificate = file(tlsCertificate, environment.get("VARVE_TLS_CERT"));
    Optional<Path> key = file(tlsKey, environment.get("VARVE_TLS_KEY"));
    if (certificate.isPresent() != key.isPresent()) {
      throw new UsageException("--tls-cert and --tls-key must be given together");
    }
    List<Path> files = Stream.of(authorities, certificate, key).flatMap(Optional::stream).toList();
    for (Path file : files) {
      if (!Files.isReadable(file)) {
        throw new UsageException("cannot read " + file);
      }
    }
    return files.isEmpty()
        ? Optional.empty()
        : Optional.of(new TlsOptions(authorities, certificate, key));
  }

  private static Optional<Path> file(@Nullable Path flag, @Nullable String variable) {
    return Optional.ofNullable(flag)
        .or(() -> Optional.ofNullable(variable).filter(text -> !text.isEmpty()).map(Path::of));
  }

  /** Leaves the range check to the commands that use the deadline. */
  static final class DeadlineConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return DurationFlags.convertOrSeconds(text, DurationFlags.syntax(DEADLINE_RANGE));
    }
  }
}
