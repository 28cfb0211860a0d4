package io.varve.cli.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import io.varve.client.text.Printable;
import java.util.regex.Pattern;

/**
 * Keeps users' text in a log message from steering a terminal, or from passing for a line of its
 * own.
 */
final class PrintableEncoder extends EncoderBase<ILoggingEvent> {

  /** Of the line feeds within one message, those that a stack's indentation does not follow. */
  private static final Pattern UNINDENTED = Pattern.compile("\n(?=[^\t])");

  private final Encoder<ILoggingEvent> encoder;

  /** Around an encoder that writes UTF-8. */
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
