package io.varve.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Standard output. Unlike a plain PrintStream, it remembers why it could not be written. */
public final class StandardOutput extends PrintStream {

  private final Watched watched;

  StandardOutput(OutputStream out) {
    this(new Watched(out));
  }

  private StandardOutput(Watched watched) {
    super(watched, false, UTF_8);
    this.watched = watched;
  }

  /** Whether a write has failed. Does not flush, so it can be called for every line. */
  public boolean hasFailed() {
    return watched.failure != null;
  }

  /** Flushes, and returns the message of any write failure. */
  public Optional<String> failure() {
    flush();
    return Optional.ofNullable(watched.failure).map(e -> String.valueOf(e.getMessage()));
  }

  /**
   * Whether the failure is a broken pipe, as when piping to {@code head}. The launcher keeps the
   * operating system's text in English.
   */
  public boolean readerHasLeft() {
    return failure().filter(why -> why.contains("Broken pipe")).isPresent();
  }

  private static final class Watched extends FilterOutputStream {
    private volatile @Nullable IOException failure;

    Watched(OutputStream out) {
      super(out);
    }

    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      try {
        out.write(bytes, offset, length);
      } catch (IOException e) {
        failure = e;
        throw e;
      }
    }

    @Override
    public void flush() throws IOException {
      try {
        out.flush();
      } catch (IOException e) {
        failure = e;
        throw e;
      }
    }
  }
}
