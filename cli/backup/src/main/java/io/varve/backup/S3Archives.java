package io.varve.backup;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectStorageClass;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Finds the objects that are readable only after a retrieval. A listing shows the archive storage
 * classes, but only HEAD shows the archive tiers of Intelligent-Tiering. Thread-safe.
 */
final class S3Archives {
  private static final int CONCURRENT_REQUESTS = 16;
  private static final Set<Integer> FORBIDDEN_OR_NOT_FOUND = Set.of(403, 404);

  private final S3Client store;
  private final String bucket;

  /**
   * The tiered keys that HEAD has found readable, since one command lists a folder several times.
   */
  private final Set<String> readable = ConcurrentHashMap.newKeySet();

  S3Archives(S3Client store, String bucket) {
    this.store = store;
    this.bucket = bucket;
  }

  Set<S3Object> archivedAmong(List<S3Object> objects) throws IOException {
    ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_REQUESTS);
    try {
      List<Future<?>> requests = new ArrayList<>();
      for (S3Object object : objects) {
        if (mayBeInArchiveTier(object)) {
          requests.add(threads.submit(() -> checkTier(object.key())));
        }
      }
      for (Future<?> request : requests) {
        request.get();
      }
    } catch (ExecutionException e) {
      Throwables.throwIfUnchecked(e.getCause());
      throw new IOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while checking for archived objects");
    } finally {
      threads.shutdownNow();
    }
    return objects.stream()
        .filter(object ->
            object.storageClass() == ObjectStorageClass.GLACIER
                || object.storageClass() == ObjectStorageClass.DEEP_ARCHIVE
                || mayBeInArchiveTier(object))
        .collect(Collectors.toSet());
  }

  private boolean mayBeInArchiveTier(S3Object object) {
    return object.storageClass() == ObjectStorageClass.INTELLIGENT_TIERING
        && !readable.contains(object.key());
  }

  private void checkTier(String key) {
    try {
      if (store.headObject(head -> head.bucket(bucket).key(key)).archiveStatus() == null) {
        readable.add(key);
      }
    } catch (S3Exception e) {
      if (!FORBIDDEN_OR_NOT_FOUND.contains(e.statusCode())) {
        throw e;
      }
    }
  }
}
