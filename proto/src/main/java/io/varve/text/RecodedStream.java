package io.varve.text;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * Transcodes a stream to UTF-8, block by block. Each malformed sequence becomes 0xFF, which is
 * invalid in UTF-8. Not thread-safe.
 */
final class RecodedStream extends InputStream {
  private static final int BLOCK_BYTES = 16 << 10;
  private static final int LONGEST_UNIT = 2;
  private static final byte[] NO_TEXT = {(byte) 0xff};

  private final InputStream in;
  private final CharsetDecoder decoder;
  private final ByteBuffer undecoded = ByteBuffer.allocate(BLOCK_BYTES).flip();
  private final CharBuffer characters = CharBuffer.allocate(BLOCK_BYTES);
  private ByteBuffer ready = ByteBuffer.allocate(0);
  private boolean ended;

  RecodedStream(InputStream in, Charset charset) {
    this.in = in;
    this.decoder = charset.newDecoder();
  }

  @Override
  public int read() throws IOException {
    return fill() ? ready.get() & 0xff : -1;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, into.length);
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, ready.remaining());
    ready.get(into, offset, count);
    return count;
  }

  @Override
  public int available() {
    return ready.remaining();
  }

  @Override
  public void close() throws IOException {
    in.close();
  }

  /** Decodes more input if necessary; returns false at the end of the stream. */
  private boolean fill() throws IOException {
    while (!ready.hasRemaining()) {
      CoderResult result = decoder.decode(undecoded, characters.clear(), ended);
      if (characters.flip().hasRemaining()) {
        // A decoder never splits a surrogate pair.
        ready = StandardCharsets.UTF_8.encode(characters);
      } else if (result.isError()) {
        // Some decoders include the unit after a lone surrogate in the error's length.
        int wrong = Math.min(result.length(), LONGEST_UNIT);
        undecoded.position(undecoded.position() + wrong);
        ready = ByteBuffer.wrap(NO_TEXT);
      } else if (ended) {
        return false;
      } else {
        more();
      }
    }
    return true;
  }

  private void more() throws IOException {
    undecoded.compact();
    int count = in.read(undecoded.array(), undecoded.position(), undecoded.remaining());
    ended = count < 0;
    undecoded.position(undecoded.position() + Math.max(0, count)).flip();
  }
}
