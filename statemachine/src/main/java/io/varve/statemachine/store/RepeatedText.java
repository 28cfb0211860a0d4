package io.varve.statemachine.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/**
 * Decodes UTF-8, and gives the same string again for the same bytes as the last time. Events that
 * follow each other often share labels, and a known string has its hash already. Not thread-safe.
 */
final class RepeatedText {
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
