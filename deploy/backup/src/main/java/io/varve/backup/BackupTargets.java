package io.varve.backup;

import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;

/** Finds the target that a name means. */
public final class BackupTargets {

  /** With one letter it is a drive. */
  private static final Pattern SCHEME = Pattern.compile("([a-zA-Z][a-zA-Z0-9+.-]+):/.*");

  private BackupTargets() {}

  /**
   * Opens a target. Nothing is read or written yet.
   *
   * @param name a directory, or {@code s3://BUCKET/PREFIX}
   * @param environment the environment variables, which have the keys of stores
   * @throws IllegalArgumentException if it is neither, or the environment says too little
   */
  public static BackupTarget open(String name, Map<String, String> environment, S3Options s3) {
    if (!SCHEME.matcher(name).matches()) {
      return new DirectoryTarget(Path.of(name));
    }
    return S3Stores.open(name, environment, s3);
  }
}
