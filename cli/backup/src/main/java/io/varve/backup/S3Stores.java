package io.varve.backup;

import io.varve.backup.S3Options.Addressing;
import java.net.URI;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * Opens targets in S3-compatible stores, configured from the environment.
 *
 * <p>Sets everything that the AWS SDK would otherwise discover, so the SDK reads no profile files
 * and queries instance metadata only if configured to.
 */
final class S3Stores {

  /** Captures the bucket and the prefix. */
  private static final Pattern NAME =
      Pattern.compile("s3://([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(?:/(.*))?");

  private static final Duration CONNECTION_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration SOCKET_TIMEOUT = Duration.ofMinutes(1);

  /** With the backoff below, just over five minutes: enough for a restart or router failover. */
  private static final int ATTEMPTS = 22;

  private static final Duration FIRST_PAUSE = Duration.ofMillis(250);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(20);

  private S3Stores() {}

  /**
   * Opens a target without accessing it.
   *
   * @param name {@code s3://BUCKET/PREFIX}
   * @throws IllegalArgumentException if the name is invalid or a required variable is missing
   */
  static BackupTarget open(String name, Map<String, String> variables, S3Options options) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      throw new IllegalArgumentException("'" + name + "' is not s3://BUCKET/PREFIX");
    }
    String prefix = Optional.ofNullable(parts.group(2)).orElse("").replaceAll("/+$", "");
    Environment environment = new Environment(variables);
    S3Encryption encryption = S3Encryption.of(environment);
    return new S3Target(
        client(environment, options),
        parts.group(1),
        prefix.isEmpty() ? "" : prefix + "/",
        encryption);
  }

  private static S3Client client(Environment environment, S3Options options) {
    Optional<String> endpoint =
        environment.value("AWS_ENDPOINT_URL_S3").or(() -> environment.value("AWS_ENDPOINT_URL"));
    Function<Region, AwsCredentialsProvider> keys =
        S3Credentials.of(options.credentials(), environment);
    Region region = Region.of(region(environment, endpoint.isPresent()));
    S3ClientBuilder client =
        S3Client.builder()
            .credentialsProvider(keys.apply(region))
            .region(region)
            .defaultsMode(DefaultsMode.STANDARD)
            .overrideConfiguration(patient(environment, options.onRetry()))
            .httpClientBuilder(http())
            // Some S3-compatible stores do not support the newer checksums and encodings.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
            .forcePathStyle(
                options.addressing().map(Addressing.PATH::equals).orElse(endpoint.isPresent()));
    endpoint.map(S3Stores::address).ifPresent(client::endpointOverride);
    return client.build();
  }

  /** Returns the HTTP settings for the S3 and STS clients. */
  static UrlConnectionHttpClient.Builder http() {
    return UrlConnectionHttpClient.builder()
        .connectionTimeout(CONNECTION_TIMEOUT)
        .socketTimeout(SOCKET_TIMEOUT);
  }

  /** Returns settings that ignore profile files and retry failed requests for minutes. */
  static ClientOverrideConfiguration patient(Environment environment, Consumer<String> onRetry) {
    int attempts = environment.positive("AWS_MAX_ATTEMPTS").orElse(ATTEMPTS);
    BackoffStrategy growing =
        BackoffStrategy.exponentialDelayWithoutJitter(FIRST_PAUSE, LONGEST_PAUSE);
    BackoffStrategy reporting =
        attempt -> {
          Duration pause = growing.computeDelay(attempt);
          if (attempt > 1) {
            onRetry.accept(
                String.format(
                    Locale.ROOT,
                    "a request to the store has failed; attempt %d of %d in %.1f s",
                    attempt,
                    attempts,
                    pause.toMillis() / 1e3));
          }
          return pause;
        };
    return ClientOverrideConfiguration.builder()
        .defaultProfileFile(ProfileFile.aggregator().build())
        .retryStrategy(
            AwsRetryStrategy.standardRetryStrategy().toBuilder()
                .maxAttempts(attempts)
                .backoffStrategy(reporting)
                .throttlingBackoffStrategy(reporting)
                // The breaker would stop all retries after about a hundred failures.
                .circuitBreakerEnabled(false)
                .build())
        .build();
  }

  private static String region(Environment environment, boolean elsewhere) {
    return environment
        .value("AWS_REGION")
        .or(() -> environment.value("AWS_DEFAULT_REGION"))
        // Most other stores have no regions and accept this one in signatures.
        .or(() -> elsewhere ? Optional.of("us-east-1") : Optional.empty())
        .orElseThrow(() ->
            new IllegalArgumentException(
                "set AWS_REGION, or AWS_ENDPOINT_URL for a store other than AWS"));
  }

  private static URI address(String endpoint) {
    if (!endpoint.matches("https?://[^/?#]+/?")) {
      throw new IllegalArgumentException(
          "AWS_ENDPOINT_URL is not https://HOST or https://HOST:PORT: " + endpoint);
    }
    return URI.create(endpoint);
  }
}
