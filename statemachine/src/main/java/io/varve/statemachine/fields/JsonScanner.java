package io.varve.statemachine.fields;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * Validates a JSON text (RFC 8259) and finds the value at a pointer, in one pass. A library would
 * not do: what it accepts may change between versions, and replicas must agree forever.
 */
final class JsonScanner {
  private static final int MAX_DEPTH = 256;
  private static final int END = -1;
  private static final int ABSENT = -1;

  /** The pointer names a member of an array. Its elements may have that member. */
  private static final int IN_ELEMENTS = -2;

  private static final ByteString BYTE_ORDER_MARK = ByteString.copyFromUtf8("\uFEFF");
  private static final String ESCAPES = "\"\\/bfnrt";
  private static final String ESCAPED = "\"\\/\b\f\n\r\t";

  private final byte[] text;
  private final List<byte[]> pointer;
  private int at;

  /** The offset of the pointer's value; negative if there is none. */
  private int found = ABSENT;

  /** Whether the last string had an escape sequence. */
  private boolean escaped;

  private JsonScanner(ByteString json, List<byte[]> pointer) {
    this.text = json.toByteArray();
    this.pointer = pointer;
    this.at = text[0] < 0 && json.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.size() : 0;
  }

  /** Splits a valid JSON pointer into its reference tokens, in UTF-8. */
  static List<byte[]> tokens(String pointer) {
    return Stream.of(pointer.split("/", -1))
        .skip(1)
        .map(token -> token.replace("~1", "/").replace("~0", "~").getBytes(StandardCharsets.UTF_8))
        .toList();
  }

  /** Adds the values at a pointer. Accepts any bytes. */
  static void extract(ByteString json, List<byte[]> pointer, FieldValues values) {
    if (json.isEmpty()) {
      return;
    }
    JsonScanner scanner = new JsonScanner(json, pointer);
    if (!scanner.value(0, true)
        || scanner.skipSpace() != END
        || !json.isValidUtf8()
        || scanner.found == IN_ELEMENTS) {
      values.markUnindexable();
    } else if (scanner.found >= 0) {
      scanner.addFound(values);
    }
  }

  private void addFound(FieldValues values) {
    at = found;
    if (!token('[')) {
      addScalar(values);
    } else if (!token(']')) {
      do {
        addScalar(values);
      } while (token(','));
    }
  }

  private void addScalar(FieldValues values) {
    int first = skipSpace();
    int start = at;
    value(0, false);
    switch (first) {
      case 'n' -> {}
      case '{', '[', 't', 'f' -> values.markUnindexable();
      case '"' -> values.addText(decode(start + 1, at - 1));
      default -> values.addNumber(utf8(start, at));
    }
  }

  /** Skips a value. Like the methods below, returns whether it is well-formed. */
  private boolean value(int depth, boolean onPath) {
    int first = skipSpace();
    if (onPath) {
      // Of duplicate members the last one counts, even if it lacks the rest of the path.
      found = depth == pointer.size() ? at : ABSENT;
    }
    boolean descends = onPath && depth < pointer.size();
    return switch (first) {
      case '{' -> depth < MAX_DEPTH && object(depth, descends);
      case '[' -> depth < MAX_DEPTH && array(depth, descends);
      case '"' -> string();
      case 't' -> literal("true");
      case 'f' -> literal("false");
      case 'n' -> literal("null");
      default -> number();
    };
  }

  private boolean object(int depth, boolean descends) {
    at++;
    if (token('}')) {
      return true;
    }
    do {
      skipSpace();
      int start = at;
      if (!string()) {
        return false;
      }
      boolean onPath = descends && isName(start + 1, at - 1, pointer.get(depth));
      if (!token(':') || !value(depth + 1, onPath)) {
        return false;
      }
    } while (token(','));
    return token('}');
  }

  private boolean isName(int from, int to, byte[] name) {
    return escaped
        ? decode(from, to).equals(new String(name, StandardCharsets.UTF_8))
        : Arrays.equals(text, from, to, name, 0, name.length);
  }

  private boolean array(int depth, boolean descends) {
    at++;
    if (token(']')) {
      return true;
    }
    String wanted = descends ? new String(pointer.get(depth), StandardCharsets.UTF_8) : "";
    if (descends && (wanted.isEmpty() || !wanted.chars().allMatch(c -> c >= '0' && c <= '9'))) {
      found = IN_ELEMENTS;
    }
    int index = 0;
    do {
      if (!value(depth + 1, descends && wanted.equals(Integer.toString(index++)))) {
        return false;
      }
    } while (token(','));
    return token(']');
  }

  private boolean string() {
    escaped = false;
    if (!take('"')) {
      return false;
    }
    for (int next = next(); next != '"'; next = next()) {
      if (next < ' ' || (next == '\\' && !escape())) {
        return false;
      }
    }
    return true;
  }

  private boolean escape() {
    escaped = true;
    if (!take('u')) {
      return ESCAPES.indexOf(next()) >= 0;
    }
    for (int i = 0; i < 4; i++) {
      if (!HexFormat.isHexDigit(next())) {
        return false;
      }
    }
    return true;
  }

  private boolean number() {
    take('-');
    if (!(take('0') || digits()) || (take('.') && !digits())) {
      return false;
    }
    if (!take('e') && !take('E')) {
      return true;
    }
    if (!take('+')) {
      take('-');
    }
    return digits();
  }

  private boolean digits() {
    int start = at;
    while (peek() >= '0' && peek() <= '9') {
      at++;
    }
    return at > start;
  }

  private boolean literal(String word) {
    for (int i = 0; i < word.length(); i++) {
      if (!take(word.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  /** Decodes the content of the last string. */
  private String decode(int from, int to) {
    String raw = utf8(from, to);
    if (!escaped) {
      return raw;
    }
    StringBuilder decoded = new StringBuilder(raw.length());
    for (int i = 0; i < raw.length(); i++) {
      if (raw.charAt(i) != '\\') {
        decoded.append(raw.charAt(i));
      } else if (raw.charAt(++i) == 'u') {
        decoded.append((char) HexFormat.fromHexDigits(raw, i + 1, i + 5));
        i += 4;
      } else {
        decoded.append(ESCAPED.charAt(ESCAPES.indexOf(raw.charAt(i))));
      }
    }
    return decoded.toString();
  }

  private String utf8(int from, int to) {
    return new String(text, from, to - from, StandardCharsets.UTF_8);
  }

  private boolean token(char wanted) {
    skipSpace();
    return take(wanted);
  }

  /** Returns the next byte that is not white space, without consuming it. */
  private int skipSpace() {
    while (peek() == ' ' || peek() == '\n' || peek() == '\r' || peek() == '\t') {
      at++;
    }
    return peek();
  }

  private boolean take(char wanted) {
    if (peek() != wanted) {
      return false;
    }
    at++;
    return true;
  }

  private int next() {
    return at < text.length ? Byte.toUnsignedInt(text[at++]) : END;
  }

  private int peek() {
    return at < text.length ? Byte.toUnsignedInt(text[at]) : END;
  }
}
