package io.varve.cli.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import io.varve.client.internal.text.Printable;
import java.util.regex.Pattern;

/** Prevents log injection: escapes terminal control characters and indents continuation lines. */
final class PrintableEncoder extends EncoderBase<ILoggingEvent> {

  /** Newlines within a message, except those before tab-indented stack frames. */
  private static final Pattern UNINDENTED = Pattern.compile("\n(?=[^\t])");

  private final Encoder<ILoggingEvent> encoder;

  /** Wraps an encoder that writes UTF-8. */
  PrintableEncoder(Encoder<ILoggingEvent> encoder) {
    this.encoder = encoder;
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    String text = Printable.lines(new String(encoder.encode(event), UTF_8));
    return UNINDENTED.matcher(text).replaceAll("\n  ").getBytes(UTF_8);
  }

  @Override
  public byte[] headerBytes() {
    return encoder.headerBytes();
  }

  @Override
  public byte[] footerBytes() {
    return encoder.footerBytes();
  }
}
