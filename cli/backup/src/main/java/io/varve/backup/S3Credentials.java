package io.varve.backup;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/** Creates credential providers for S3. Role credentials are refreshed before they expire. */
final class S3Credentials {
  private static final String CONTAINER_URI = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
  private static final String CONTAINER_PATH = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";

  private S3Credentials() {}

  /**
   * Returns a factory that creates the provider for a region. Makes no network request.
   *
   * @throws IllegalArgumentException naming a missing environment variable
   */
  static Function<Region, AwsCredentialsProvider> of(
      S3Options.Credentials kind, Environment environment) {
    return switch (kind) {
      case KEYS -> anywhere(StaticCredentialsProvider.create(given(environment)));
      case WEB_IDENTITY -> region -> webIdentity(environment, region);
      case CONTAINER -> anywhere(container(environment));
      case INSTANCE ->
          anywhere(
              InstanceProfileCredentialsProvider.builder()
                  .profileFile(ProfileFile.aggregator().build())
                  .endpoint(environment.value("AWS_EC2_METADATA_SERVICE_ENDPOINT").orElse(null))
                  .build());
    };
  }

  private static Function<Region, AwsCredentialsProvider> anywhere(AwsCredentialsProvider source) {
    return region -> source;
  }

  private static AwsCredentials given(Environment environment) {
    String id = environment.required("AWS_ACCESS_KEY_ID");
    String secret = environment.required("AWS_SECRET_ACCESS_KEY");
    return environment
        .value("AWS_SESSION_TOKEN")
        .<AwsCredentials>map(token -> AwsSessionCredentials.create(id, secret, token))
        .orElseGet(() -> AwsBasicCredentials.create(id, secret));
  }

  private static AwsCredentialsProvider webIdentity(Environment environment, Region region) {
    String role = environment.required("AWS_ROLE_ARN");
    Path token = Path.of(environment.required("AWS_WEB_IDENTITY_TOKEN_FILE"));
    if (!Files.isReadable(token)) {
      throw new IllegalArgumentException("AWS_WEB_IDENTITY_TOKEN_FILE cannot be read: " + token);
    }
    StsClientBuilder sts =
        StsClient.builder()
            .credentialsProvider(AnonymousCredentialsProvider.create())
            .region(region)
            .overrideConfiguration(S3Stores.patient(environment, words -> {}))
            .httpClientBuilder(S3Stores.http());
    environment
        .value("AWS_ENDPOINT_URL_STS")
        .or(() -> environment.value("AWS_ENDPOINT_URL"))
        .map(URI::create)
        .ifPresent(sts::endpointOverride);
    return StsWebIdentityTokenFileCredentialsProvider.builder()
        .stsClient(sts.build())
        .roleArn(role)
        .roleSessionName(environment.value("AWS_ROLE_SESSION_NAME").orElse("varve"))
        .webIdentityTokenFile(token)
        .build();
  }

  /** The AWS SDK reads the endpoint and token directly from the process environment. */
  private static AwsCredentialsProvider container(Environment environment) {
    if (environment.value(CONTAINER_URI).isEmpty() && environment.value(CONTAINER_PATH).isEmpty()) {
      throw new IllegalArgumentException(
          "neither " + CONTAINER_URI + " nor " + CONTAINER_PATH + " is set");
    }
    return ContainerCredentialsProvider.builder().build();
  }
}
