package io.varve.backup;

import java.util.Optional;
import java.util.function.Consumer;

/**
 * How an S3-compatible store is spoken to, beyond what the environment says.
 *
 * @param addressing where the bucket's name stands; empty = in the host name with AWS, else in the
 *     path
 * @param credentials where keys come from
 * @param onRetry told, for people, whenever a request is about to be sent again; on any thread
 */
public record S3Options(
    Optional<Addressing> addressing, Credentials credentials, Consumer<String> onRetry) {

  /** Keys from the environment, and retries without a word. */
  public static final S3Options DEFAULTS =
      new S3Options(Optional.empty(), Credentials.KEYS, words -> {});

  /** Where the bucket's name stands in an address. */
  public enum Addressing {
    PATH,
    HOST
  }

  /** Where keys come from. Nobody is asked for any unless the operator says so. */
  public enum Credentials {
    /** The environment has them. */
    KEYS,
    /** A role is assumed with a token in a file, as a Kubernetes service account has. */
    WEB_IDENTITY,
    /** The container's platform gives them out. */
    CONTAINER,
    /** The machine's metadata service gives them out. */
    INSTANCE
  }
}
