package io.varve.statemachine.store.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/**
 * A UTF-8 decoder that caches its last result. Consecutive events often share labels, and a reused
 * string has its hash code cached. Not thread-safe.
 */
final class LastStringCache {
  private byte[] bytes = new byte[64];
  private int length;
  private String text = "";

  String of(byte[] array, int offset, int size) {
    if (size == 0) {
      return "";
    }
    if (!Arrays.equals(bytes, 0, length, array, offset, offset + size)) {
      if (size > bytes.length) {
        bytes = new byte[size];
      }
      System.arraycopy(array, offset, bytes, 0, size);
      length = size;
      text = new String(array, offset, size, UTF_8);
    }
    return text;
  }
}
