package io.varve.cli.backup;

import java.util.Map;
import org.gaul.s3proxy.junit.S3ProxyExtension;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** An S3-compatible store on this machine, which checks signatures, with the bucket "backups". */
final class TestBucket implements BeforeEachCallback, AfterEachCallback {
  private final S3ProxyExtension store =
      S3ProxyExtension.builder().withCredentials("a-key", "a-secret").build();

  S3Client s3;

  @Override
  public void beforeEach(ExtensionContext context) throws Exception {
    store.beforeEach(context);
    s3 =
        S3Client.builder()
            .endpointOverride(store.getUri())
            .region(Region.US_EAST_1)
            .forcePathStyle(true)
            .credentialsProvider(
                StaticCredentialsProvider.create(AwsBasicCredentials.create("a-key", "a-secret")))
            .build();
    s3.createBucket(bucket -> bucket.bucket("backups"));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    s3.close();
    store.afterEach(context);
  }

  Map<String, String> environment() {
    return Map.of(
        "AWS_ACCESS_KEY_ID",
        "a-key",
        "AWS_SECRET_ACCESS_KEY",
        "a-secret",
        "AWS_ENDPOINT_URL",
        store.getUri().toString());
  }
}
