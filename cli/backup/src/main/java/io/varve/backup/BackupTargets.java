package io.varve.backup;

import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

/** Opens backup targets by name. */
public final class BackupTargets {

  /** Needs two characters, since a single letter is a Windows drive. */
  private static final Pattern SCHEME = Pattern.compile("([a-zA-Z][a-zA-Z0-9+.-]+):/.*");

  private BackupTargets() {}

  /**
   * Opens a target without accessing it.
   *
   * @param name a directory, or {@code s3://BUCKET/PREFIX}
   * @param environment the environment variables, which hold the S3 credentials
   * @throws IllegalArgumentException if the name is invalid or a required variable is missing
   */
  public static BackupTarget open(String name, Map<String, String> environment, S3Options s3) {
    if (!SCHEME.matcher(name).matches()) {
      return new DirectoryTarget(Path.of(name));
    }
    return S3Stores.open(name, environment, s3);
  }
}
