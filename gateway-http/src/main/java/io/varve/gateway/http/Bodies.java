package io.varve.gateway.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Validates a request body's content headers and decodes its text. */
public final class Bodies {

  /** The field name for problems with the body as a whole. */
  public static final String BODY = "body";

  private static final String CONTENT_TYPE = "Content-Type";
  private static final int BYTE_ORDER_MARK = 0xfeff;

  private Bodies() {}

  /**
   * Returns the request's {@code Content-Type}.
   *
   * @throws ProblemException 415 if it is missing or malformed
   */
  public static MediaType type(RequestHeaders headers) {
    List<String> all = headers.getAll(HttpHeaderNames.CONTENT_TYPE);
    if (all.isEmpty()) {
      throw unsupported(CONTENT_TYPE, "the Content-Type header is missing");
    }
    if (all.size() > 1) {
      throw ProblemException.invalid(
          CONTENT_TYPE, "header 'Content-Type' appears " + all.size() + " times");
    }
    try {
      return MediaType.parse(all.get(0).strip());
    } catch (IllegalArgumentException e) {
      throw unsupported(CONTENT_TYPE, "the header Content-Type is not a media type");
    }
  }

  public static boolean isJson(MediaType type) {
    return type.type().equals("application") && type.subtype().equals("json");
  }

  /**
   * Requires a JSON content type.
   *
   * @throws ProblemException 415 otherwise
   */
  public static void requireJson(RequestHeaders headers) {
    MediaType type = type(headers);
    if (!isJson(type)) {
      throw unsupported(
          CONTENT_TYPE,
          "the body must be application/json, but Content-Type is '"
              + type
              + "': send 'Content-Type: application/json'");
    }
  }

  /**
   * Rejects compressed bodies. Decompression has unbounded cost, and storing the compressed bytes
   * would give readers the wrong payload.
   *
   * @throws ProblemException 415 for a Content-Encoding other than {@code identity}
   */
  public static void requirePlain(RequestHeaders headers) {
    String encoding = String.join(", ", headers.getAll(HttpHeaderNames.CONTENT_ENCODING)).strip();
    if (!encoding.isEmpty() && !encoding.equalsIgnoreCase("identity")) {
      throw unsupported(
          Problem.CONTENT_ENCODING,
          "compressed bodies are not supported (Content-Encoding: "
              + encoding
              + "): send the body uncompressed, without that header");
    }
  }

  /**
   * A body's text.
   *
   * @throws ProblemException 400 when it is not UTF-8, or begins with a byte-order mark
   */
  public static String text(byte[] body) {
    if (body.length >= 2) {
      int first = Byte.toUnsignedInt(body[0]) << 8 | Byte.toUnsignedInt(body[1]);
      if (first == BYTE_ORDER_MARK || first == Character.reverseBytes((char) BYTE_ORDER_MARK)) {
        throw ProblemException.invalid(
            BODY, "the body has a UTF-16 byte-order mark: send it in UTF-8");
      }
    }
    ByteBuffer bytes = ByteBuffer.wrap(body);
    String text;
    try {
      text = StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
    } catch (CharacterCodingException e) {
      throw ProblemException.invalid(
          BODY, "the body is not valid UTF-8 at byte " + bytes.position());
    }
    if (!text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK) {
      throw ProblemException.invalid(
          BODY,
          "the body begins with a byte-order mark (the bytes EF BB BF), which JSON must not have:"
              + " save or send it as UTF-8 without one");
    }
    return text;
  }

  private static ProblemException unsupported(String header, String detail) {
    return new ProblemException(Problem.of(ProblemCode.UNSUPPORTED_MEDIA_TYPE, detail, header));
  }
}
