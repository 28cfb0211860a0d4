package io.varve.backup;

import java.util.regex.Pattern;

/** Tells Varve's files in a target from those of other programs, by their names. */
final class TargetFiles {
  private static final Pattern OWN =
      Pattern.compile(
          "(%s)?(%s)"
              .formatted(
                  EncryptedTarget.PREFIX,
                  String.join(
                      "|",
                      // An operator may have renamed a manifest, so Backups decides by the content.
                      Backups.MANIFESTS + "/.+\\.json",
                      Backups.CHUNKS + "/" + Manifest.SHA_256,
                      "(" + String.join("|", RevocationFiles.FOLDERS) + ")/" + RevocationFiles.NAME,
                      Lineage.FOLDER + "/" + Ids.REGEX + "\\." + Ids.REGEX,
                      TargetLease.MARKS + "/(writes|deletes)-" + Ids.REGEX,
                      TargetEncryption.MARKERS + "/\\d+",
                      DirectoryTarget.PARTIAL + "/" + Ids.REGEX)));

  private TargetFiles() {}

  static boolean isOwn(String name) {
    return OWN.matcher(name).matches();
  }
}
