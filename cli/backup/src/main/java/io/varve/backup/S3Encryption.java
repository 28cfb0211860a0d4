package io.varve.backup;

import java.util.Optional;
import java.util.Set;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/** The server-side encryption that writes request. Without an algorithm, the bucket decides. */
record S3Encryption(Optional<String> algorithm, Optional<String> keyId) {
  private static final String ALGORITHM = "VARVE_S3_SSE";
  private static final String KEY_ID = "VARVE_S3_SSE_KMS_KEY_ID";
  private static final String SSE_S3 = "AES256";
  private static final String SSE_KMS = "aws:kms";
  private static final String DSSE_KMS = "aws:kms:dsse";
  private static final String CHOICES =
      SSE_S3 + " (SSE-S3), " + SSE_KMS + " (SSE-KMS) or " + DSSE_KMS + " (DSSE-KMS)";

  /**
   * Reads the settings.
   *
   * @throws IllegalArgumentException naming an invalid variable
   */
  static S3Encryption of(Environment environment) {
    // A Kubernetes Secret made from a file often ends in a newline.
    Optional<String> algorithm = environment.value(ALGORITHM).map(String::strip);
    Optional<String> keyId = environment.value(KEY_ID).map(String::strip);
    boolean kms = algorithm.filter(Set.of(SSE_KMS, DSSE_KMS)::contains).isPresent();
    if (algorithm.isPresent() && !kms && !algorithm.get().equals(SSE_S3)) {
      throw new IllegalArgumentException(
          ALGORITHM + " must be " + CHOICES + ": " + algorithm.get());
    }
    if (keyId.isPresent() && !kms) {
      throw new IllegalArgumentException(
          KEY_ID + " requires " + ALGORITHM + "=" + SSE_KMS + " or " + DSSE_KMS);
    }
    if (keyId.isPresent() && !keyId.get().matches("\\p{Graph}+")) {
      throw new IllegalArgumentException(KEY_ID + " is not a key's id or ARN: " + keyId.get());
    }
    return new S3Encryption(algorithm, keyId);
  }

  void addTo(PutObjectRequest.Builder put) {
    algorithm.ifPresent(put::serverSideEncryption);
    keyId.ifPresent(put::ssekmsKeyId);
  }

  /** Returns advice for a denied write: stores do not say which condition of a policy failed. */
  String advice() {
    if (algorithm.isEmpty()) {
      return "if the bucket's policy requires encryption, set " + ALGORITHM + " to " + CHOICES;
    }
    String policy = "check that the bucket's policy allows " + ALGORITHM + "=" + algorithm.get();
    return algorithm.get().equals(SSE_S3)
        ? policy
        : policy
            + keyId.map(id -> " with " + KEY_ID + "=" + id).orElse(" without " + KEY_ID)
            + ", and that the credentials may use the key";
  }
}
