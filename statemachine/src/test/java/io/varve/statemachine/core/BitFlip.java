package io.varve.statemachine.core;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Simulates bit rot. */
public final class BitFlip {

  private BitFlip() {}

  /** Flips one bit of a file in place, so that hard links to the file see it too. */
  public static void at(Path file, long bit) {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      if (channel.read(one, bit / Byte.SIZE) != 1) {
        throw new AssertionError(file + " has no bit " + bit);
      }
      one.put(0, (byte) (one.get(0) ^ 1 << bit % Byte.SIZE)).flip();
      channel.write(one, bit / Byte.SIZE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
