package io.varve.client.internal.json;

/** The text is malformed JSON or has the wrong structure. The message is suitable for users. */
public final class JsonSyntaxException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  JsonSyntaxException(String message) {
    super(message);
  }
}
