package io.varve.backup;

import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * Opens targets in S3-compatible stores, as the environment says.
 *
 * <p>Everything that the AWS library would otherwise look for by itself is set: it reads no files
 * of the user's and asks no machine for its role.
 */
final class S3Stores {

  /** A bucket's name, and what comes after it. */
  private static final Pattern NAME =
      Pattern.compile("s3://([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(?:/(.*))?");

  private static final Duration CONNECTION_TIMEOUT = Duration.ofSeconds(10);

  /** How long a store may send or take nothing. */
  private static final Duration SOCKET_TIMEOUT = Duration.ofMinutes(1);

  private S3Stores() {}

  /**
   * Opens a target. Nothing is read or written yet.
   *
   * @param name {@code s3://BUCKET/PREFIX}
   * @throws IllegalArgumentException if it is none, or the environment says too little; says which
   */
  static BackupTarget open(String name, Map<String, String> environment) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      throw new IllegalArgumentException("'" + name + "' is not s3://BUCKET/PREFIX");
    }
    String prefix = Optional.ofNullable(parts.group(2)).orElse("").replaceAll("/+$", "");
    return new S3Target(client(environment), parts.group(1), prefix.isEmpty() ? "" : prefix + "/");
  }

  private static S3Client client(Map<String, String> environment) {
    Optional<String> endpoint =
        value(environment, "AWS_ENDPOINT_URL_S3").or(() -> value(environment, "AWS_ENDPOINT_URL"));
    S3ClientBuilder client =
        S3Client.builder()
            .credentialsProvider(StaticCredentialsProvider.create(credentials(environment)))
            .region(Region.of(region(environment, endpoint.isPresent())))
            .defaultsMode(DefaultsMode.STANDARD)
            .overrideConfiguration(
                override -> override.defaultProfileFile(ProfileFile.aggregator().build()))
            .httpClientBuilder(
                UrlConnectionHttpClient.builder()
                    .connectionTimeout(CONNECTION_TIMEOUT)
                    .socketTimeout(SOCKET_TIMEOUT))
            // Stores other than AWS's own do not all know the newer checksums and encodings.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(service -> service.chunkedEncodingEnabled(false))
            .forcePathStyle(endpoint.isPresent());
    endpoint.map(S3Stores::address).ifPresent(client::endpointOverride);
    return client.build();
  }

  private static AwsCredentials credentials(Map<String, String> environment) {
    String id = required(environment, "AWS_ACCESS_KEY_ID");
    String secret = required(environment, "AWS_SECRET_ACCESS_KEY");
    return value(environment, "AWS_SESSION_TOKEN")
        .<AwsCredentials>map(token -> AwsSessionCredentials.create(id, secret, token))
        .orElseGet(() -> AwsBasicCredentials.create(id, secret));
  }

  private static String region(Map<String, String> environment, boolean elsewhere) {
    return value(environment, "AWS_REGION")
        .or(() -> value(environment, "AWS_DEFAULT_REGION"))
        // Other stores mostly have none, and take this one's name in signatures.
        .or(() -> elsewhere ? Optional.of("us-east-1") : Optional.empty())
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "the environment has neither AWS_REGION nor, for a store that is not AWS's,"
                        + " AWS_ENDPOINT_URL"));
  }

  private static URI address(String endpoint) {
    if (!endpoint.matches("https?://[^/?#]+/?")) {
      throw new IllegalArgumentException(
          "AWS_ENDPOINT_URL is not https://HOST or https://HOST:PORT: " + endpoint);
    }
    return URI.create(endpoint);
  }

  private static String required(Map<String, String> environment, String name) {
    return value(environment, name)
        .orElseThrow(() -> new IllegalArgumentException("the environment has no " + name));
  }

  private static Optional<String> value(Map<String, String> environment, String name) {
    return Optional.ofNullable(environment.get(name)).filter(value -> !value.isBlank());
  }
}
