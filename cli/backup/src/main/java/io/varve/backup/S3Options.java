package io.varve.backup;

import java.util.Optional;
import java.util.function.Consumer;

/**
 * S3 client options that do not come from the environment.
 *
 * @param addressing the addressing style; if empty, virtual-hosted for AWS and path-style otherwise
 * @param credentials the credential source
 * @param onRetry receives a human-readable message before each retry, on any thread
 */
public record S3Options(
    Optional<Addressing> addressing, Credentials credentials, Consumer<String> onRetry) {

  /** Credentials from the environment, and silent retries. */
  public static final S3Options DEFAULTS =
      new S3Options(Optional.empty(), Credentials.KEYS, words -> {});

  /** The part of the URL that holds the bucket name. */
  public enum Addressing {
    PATH,
    HOST
  }

  /** The credential source. No credential service is contacted unless the operator selects it. */
  public enum Credentials {
    /** Access keys in environment variables. */
    KEYS,
    /** A role assumed with a token file, such as a Kubernetes service account's. */
    WEB_IDENTITY,
    /** The container platform's credential endpoint. */
    CONTAINER,
    /** The instance metadata service. */
    INSTANCE
  }
}
