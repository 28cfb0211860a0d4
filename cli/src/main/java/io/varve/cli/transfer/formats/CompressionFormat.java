package io.varve.cli.transfer.formats;

import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/** Compression and archive formats, with their magic bytes (one character per byte). */
enum CompressionFormat {
  GZIP("", "\u001f\u008b"),
  ZIP(
      "this is a ZIP archive or an Excel workbook: unpack it, or save the sheet as CSV",
      "PK\u0003\u0004"),
  OLD_EXCEL("this is an Excel workbook: save the sheet as CSV", "\u00d0\u00cf\u0011\u00e0"),
  ZSTD("this is compressed with zstd: unpack it with 'zstd -d'", "(\u00b5/\u00fd"),
  BZIP2("this is compressed with bzip2: unpack it with 'bunzip2'", "BZh"),
  XZ("this is compressed with xz: unpack it with 'unxz'", "\u00fd7zXZ");

  private static final int LONGEST = 5;

  private final String refusal;
  private final String bytes;

  CompressionFormat(String refusal, String bytes) {
    this.refusal = refusal;
    this.bytes = bytes;
  }

  /**
   * Decompresses the stream if it is gzipped.
   *
   * @throws FileFormatException for the other formats; the message suggests a fix
   */
  static InputStream unpack(InputStream in) throws IOException {
    BufferedInputStream all = new BufferedInputStream(in);
    all.mark(LONGEST);
    byte[] first = all.readNBytes(LONGEST);
    all.reset();
    for (CompressionFormat packed : values()) {
      if (!packed.begins(first)) {
        continue;
      }
      if (packed != GZIP) {
        throw new FileFormatException(packed.refusal);
      }
      return new GZIPInputStream(new Patient(all));
    }
    return all;
  }

  private boolean begins(byte[] file) {
    if (file.length < bytes.length()) {
      return false;
    }
    for (int i = 0; i < bytes.length(); i++) {
      if ((file[i] & 0xff) != bytes.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Always reports available bytes. GZIPInputStream treats 0 as the end, and would lose later gzip
   * members arriving through a slow pipe.
   */
  private static final class Patient extends FilterInputStream {
    Patient(InputStream in) {
      super(in);
    }

    @Override
    public int available() {
      return 1;
    }
  }
}
