package io.varve.statemachine.scrub;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * An immutable file with a checksum of its whole content.
 *
 * @param bytes its length
 * @param crc32c the CRC-32C of its content, unsigned
 */
public record FileChecksum(Path path, long bytes, long crc32c) implements CheckedFile {

  private static final int BUFFER_BYTES = 256 << 10;

  /** Computes a file's current length and checksum. */
  public static FileChecksum of(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      return read(path, channel, ByteBuffer.allocateDirect(BUFFER_BYTES), read -> {});
    }
  }

  /**
   * {@inheritDoc}
   *
   * <p>Uses direct I/O where supported: the page cache would hide corruption on disk, and the check
   * should not evict pages in use.
   */
  @Override
  public void check(LongConsumer onRead) throws IOException {
    FileChecksum found;
    try {
      found = readUncached(onRead);
    } catch (FileSystemException | ClosedChannelException e) {
      throw e;
    } catch (IOException refused) {
      // The failure may be specific to direct I/O.
      found = readCached(onRead);
    }
    if (!found.equals(this)) {
      throw new CorruptStoreException(difference(found));
    }
  }

  private FileChecksum readUncached(LongConsumer onRead) throws IOException {
    long block = Files.getFileStore(path).getBlockSize();
    if (block > BUFFER_BYTES) {
      // Direct I/O reads only whole blocks.
      return readCached(onRead);
    }
    ByteBuffer buffer =
        ByteBuffer.allocateDirect(BUFFER_BYTES + (int) block - 1).alignedSlice((int) block);
    try (FileChannel channel = DirectIo.open(path)) {
      return read(path, channel, buffer, onRead);
    }
  }

  private FileChecksum readCached(LongConsumer onRead) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      return read(path, channel, ByteBuffer.allocateDirect(BUFFER_BYTES), onRead);
    } catch (FileSystemException | ClosedChannelException e) {
      throw e;
    } catch (IOException e) {
      throw new CorruptStoreException("cannot read " + path + ": " + e.getMessage(), e);
    }
  }

  /** Describes a mismatch, for an error message. */
  public String difference(FileChecksum found) {
    return path + " is " + found.content() + ", but was written as " + content();
  }

  private String content() {
    return bytes + " bytes with the checksum " + Long.toHexString(crc32c);
  }

  private static FileChecksum read(
      Path path, FileChannel channel, ByteBuffer buffer, LongConsumer onRead) throws IOException {
    CRC32C crc = new CRC32C();
    long size = channel.size();
    long bytes = 0;
    while (bytes < size) {
      buffer.clear();
      int read = channel.read(buffer, bytes);
      if (read < 0) {
        break;
      }
      crc.update(buffer.flip());
      bytes += read;
      onRead.accept(read);
    }
    return new FileChecksum(path, bytes, crc.getValue());
  }
}
