package io.varve.node.read;

import io.varve.node.scheduling.Time;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** A disk tier without a thread, whose files, free space and clock a test controls. */
final class CacheDisk {
  final DiskHistories tier;
  long availableBytes = Long.MAX_VALUE;
  boolean full;

  private final AtomicLong nanos = new AtomicLong();
  private final List<FileChannel> files = new ArrayList<>();

  CacheDisk(Path directory, long maxBytes, long cacheBytes) {
    SegmentFiles.Opener real = SegmentFiles.Opener.unlinked(directory);
    SegmentFiles.Opener opener =
        () -> {
          if (full) {
            throw new IOException("No space left on device");
          }
          FileChannel file = real.open();
          files.add(file);
          return file;
        };
    Time time = nanos::get;
    tier = new DiskHistories(opener, maxBytes, cacheBytes, () -> availableBytes, time);
  }

  void advance(Duration duration) {
    nanos.addAndGet(duration.toNanos());
  }

  List<FileChannel> openFiles() {
    return files.stream().filter(FileChannel::isOpen).toList();
  }

  /** All bytes of all files, a character each. */
  String contents() throws IOException {
    StringBuilder contents = new StringBuilder();
    for (FileChannel file : openFiles()) {
      ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
      file.read(bytes, 0);
      contents.append(new String(bytes.array(), StandardCharsets.ISO_8859_1));
    }
    return contents.toString();
  }
}
