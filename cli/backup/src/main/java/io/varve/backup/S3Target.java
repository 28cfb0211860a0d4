package io.varve.backup;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * A backup target under a prefix of an S3 bucket. Relies on S3's read-after-write consistency, for
 * listings too.
 */
final class S3Target implements BackupTarget {

  private static final int NOT_FOUND = 404;
  private static final String ACCESS_DENIED = "AccessDenied";

  private final S3Client store;
  private final String bucket;
  private final String prefix;
  private final S3Encryption encryption;
  private final S3Archives archives;

  /**
   * @param store the client, closed with this target
   * @param prefix the key prefix: empty, or ending in a slash
   */
  S3Target(S3Client store, String bucket, String prefix, S3Encryption encryption) {
    this.store = store;
    this.bucket = bucket;
    this.prefix = prefix;
    this.encryption = encryption;
    this.archives = new S3Archives(store, bucket);
  }

  @Override
  public List<Item> list(String folder) throws IOException {
    try {
      List<S3Object> objects =
          store
              .listObjectsV2Paginator(list -> list.bucket(bucket).prefix(prefix + folder + "/"))
              .contents()
              .stream()
              .filter(object -> TargetFiles.isOwn(name(object)))
              .toList();
      Set<S3Object> archived = archives.archivedAmong(objects);
      return objects.stream()
          .map(object ->
              new Item(
                  name(object), object.size(), object.lastModified(), archived.contains(object)))
          .sorted(Comparator.comparing(Item::name))
          .toList();
    } catch (SdkException e) {
      throw failed(e);
    }
  }

  private String name(S3Object object) {
    return object.key().substring(prefix.length());
  }

  @Override
  public byte[] read(String name) throws IOException {
    try {
      return store
          .getObjectAsBytes(get -> get.bucket(bucket).key(prefix + name))
          .asByteArrayUnsafe();
    } catch (NoSuchKeyException e) {
      throw new NoSuchFileException(name);
    } catch (InvalidObjectStateException e) {
      throw new BrokenBackupException.Inaccessible(
          name + " is archived: restore it from archive storage first");
    } catch (SdkException e) {
      // These can concern a single object, as when its KMS key is disabled.
      if (errorCode(e).equals(ACCESS_DENIED) || errorCode(e).startsWith("KMS.")) {
        throw BrokenBackupException.unreadable(name, String.valueOf(failed(e).getMessage()));
      }
      throw failed(e);
    }
  }

  @Override
  public void write(String name, byte[] content) throws IOException {
    RequestBody body =
        RequestBody.fromContentProvider(
            () -> new ByteArrayInputStream(content), content.length, "application/octet-stream");
    try {
      // The checksum lets the store reject data corrupted in transit. Comparing the ETag
      // would not do: under SSE-KMS it is not the content's MD5.
      store.putObject(
          put -> encryption.addTo(put.bucket(bucket).key(prefix + name).contentMD5(md5(content))),
          body);
    } catch (SdkException e) {
      IOException failure = TargetFullException.classify(failed(e));
      if (errorCode(e).equals(ACCESS_DENIED) && !(failure instanceof TargetFullException)) {
        throw new IOException(failure.getMessage() + "; " + encryption.advice(), e);
      }
      throw failure;
    }
  }

  private static String md5(byte[] content) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("MD5 is not available", e);
    }
  }

  /** Deletes objects individually, because stores differ in their bulk delete requests. */
  @Override
  public void delete(Collection<String> names) throws IOException {
    for (String name : names) {
      try {
        store.deleteObject(delete -> delete.bucket(bucket).key(prefix + name));
      } catch (SdkException e) {
        // Some stores return 404 for an object already deleted, as on a retry.
        if (!(e instanceof AwsServiceException answer && answer.statusCode() == NOT_FOUND)) {
          throw failed(e);
        }
      }
    }
  }

  private static String errorCode(SdkException e) {
    return e instanceof AwsServiceException answer && answer.awsErrorDetails() != null
        ? String.valueOf(answer.awsErrorDetails().errorCode())
        : "";
  }

  private static IOException failed(SdkException e) {
    if (e instanceof AwsServiceException answer && answer.awsErrorDetails() != null) {
      return new IOException(
          "the store returned "
              + answer.awsErrorDetails().errorCode()
              + ": "
              + answer.awsErrorDetails().errorMessage(),
          e);
    }
    return new IOException(e.getMessage(), e);
  }

  @Override
  public void close() {
    store.close();
  }

  @Override
  public String toString() {
    return "s3://" + bucket + "/" + prefix;
  }
}
