package io.varve.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class SavedTextTest {
  /** Long enough for several blocks, which then end within characters of two and of four bytes. */
  private static final String TEXT = "a: é\r\n" + "x😀".repeat(20_000);

  static Stream<byte[]> everyWayToSaveIt() {
    return Stream.of(
        saved("", StandardCharsets.UTF_8),
        saved("\ufeff", StandardCharsets.UTF_8),
        saved("\ufeff", StandardCharsets.UTF_16LE),
        saved("\ufeff", StandardCharsets.UTF_16BE));
  }

  @ParameterizedTest
  @MethodSource("everyWayToSaveIt")
  void decodesUtf8AndUtf16ByByteOrderMark(byte[] bytes, @TempDir Path directory)
      throws IOException {
    assertThat(SavedText.read(Files.write(directory.resolve("file"), bytes))).isEqualTo(TEXT);
    assertThat(new String(utf8(bytes), StandardCharsets.UTF_8)).isEqualTo(TEXT);
  }

  @Test
  void supportsSingleByteReads() throws IOException {
    ByteArrayOutputStream read = new ByteArrayOutputStream();
    try (InputStream in =
        SavedText.utf8(new ByteArrayInputStream(saved("\ufeff", StandardCharsets.UTF_16LE)))) {
      for (int next = in.read(); next >= 0; next = in.read()) {
        read.write(next);
      }
    }
    assertThat(read.toString(StandardCharsets.UTF_8)).isEqualTo(TEXT);
  }

  @Test
  void decodesEmptyAndVeryShortInput() throws IOException {
    assertThat(SavedText.decode(new byte[0])).isEmpty();
    assertThat(SavedText.decode(bytes(0xef, 0xbb, 0xbf))).isEmpty();
    assertThat(utf8(bytes())).isEmpty();
    assertThat(utf8(bytes('{'))).containsExactly('{');
    assertThat(utf8(bytes(0xff, 0xfe))).isEmpty();
    assertThat(utf8(bytes(0xff, 0xfe, '1', 0))).containsExactly('1');
  }

  @Test
  void invalidEncodingErrorReportsLine() {
    assertThatThrownBy(() -> SavedText.decode(bytes('a', '\n', 'b', '\n', 'c', 0xe9, '\n')))
        .isInstanceOf(NotTextException.class)
        .hasMessage("line 3 is not UTF-8: save the file as UTF-8");
    assertThatThrownBy(() -> SavedText.decode(bytes(0xff, 0xfe, '\n', 0, 0x3d, 0xd8, 'a', 0)))
        .hasMessage("line 2 is not UTF-16LE: save the file as UTF-8");
  }

  @Test
  void invalidUtf16IsTranscodedToInvalidUtf8() throws IOException {
    // An unpaired surrogate, and a truncated code unit at the end.
    assertThat(utf8(bytes(0xff, 0xfe, 'a', 0, 0x3d, 0xd8, 'b', 0, 'c')))
        .containsExactly('a', 0xff, 'b', 0xff);
  }

  @Test
  void explicitCharsetIsUsed() throws IOException {
    try (InputStream in =
        SavedText.utf8(
            new ByteArrayInputStream(bytes(0x80, 0xe9)), Charset.forName("windows-1252"))) {
      assertThat(new String(in.readAllBytes(), StandardCharsets.UTF_8)).isEqualTo("€é");
    }
  }

  private static byte[] utf8(byte[] saved) throws IOException {
    try (InputStream in = SavedText.utf8(new ByteArrayInputStream(saved))) {
      return in.readAllBytes();
    }
  }

  private static byte[] saved(String mark, Charset charset) {
    return (mark + TEXT).getBytes(charset);
  }

  private static byte[] bytes(int... bytes) {
    byte[] all = new byte[bytes.length];
    for (int i = 0; i < bytes.length; i++) {
      all[i] = (byte) bytes[i];
    }
    return all;
  }
}
