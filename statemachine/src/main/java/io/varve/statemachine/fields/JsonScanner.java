package io.varve.statemachine.fields;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Validates a JSON text (RFC 8259) and finds the values at several pointers, in one pass. A library
 * would not do: what it accepts may change between versions, and replicas must agree forever.
 */
final class JsonScanner {
  private static final int MAX_DEPTH = 256;
  private static final int END = -1;
  private static final int ABSENT = -1;

  /** The pointer names a member of an array. Its elements may have that member. */
  private static final int IN_ELEMENTS = -2;

  private static final ByteString BYTE_ORDER_MARK = ByteString.copyFromUtf8("\uFEFF");
  private static final Pattern DIGITS = Pattern.compile("[0-9]+");
  private static final String ESCAPES = "\"\\/bfnrt";
  private static final String ESCAPED = "\"\\/\b\f\n\r\t";

  private final byte[] text;
  private final List<List<byte[]>> pointers;
  private final boolean wellFormed;
  private int at;

  /** The offset of each pointer's value; negative if there is none. */
  private final int[] found;

  /** Whether the last string had an escape sequence. */
  private boolean escaped;

  /**
   * Scans any bytes.
   *
   * @param wanted a bit for each pointer to follow
   */
  JsonScanner(ByteString json, List<List<byte[]>> pointers, int wanted) {
    this.text = json.toByteArray();
    this.pointers = pointers;
    this.found = new int[pointers.size()];
    Arrays.fill(found, ABSENT);
    this.at = peek() == 0xEF && json.startsWith(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.size() : 0;
    this.wellFormed =
        json.isEmpty() || (value(0, wanted) && skipSpace() == END && json.isValidUtf8());
  }

  /** Splits a valid JSON pointer into its reference tokens, in UTF-8. */
  static List<byte[]> tokens(String pointer) {
    return Stream.of(pointer.split("/", -1))
        .skip(1)
        .map(token -> token.replace("~1", "/").replace("~0", "~").getBytes(StandardCharsets.UTF_8))
        .toList();
  }

  boolean isWellFormed() {
    return wellFormed;
  }

  /** Returns to the start of a well-formed text, for a caller that walks it. */
  void rewind() {
    at = text.length > 0 && text[0] == BYTE_ORDER_MARK.byteAt(0) ? BYTE_ORDER_MARK.size() : 0;
  }

  int offset() {
    return at;
  }

  void skipValue() {
    value(0, 0);
  }

  /** Consumes a member's name and colon. */
  String name() {
    skipSpace();
    int start = at;
    string();
    String name = decode(start + 1, at - 1);
    token(':');
    return name;
  }

  /** Adds the values at a wanted pointer. */
  void extract(int pointer, FieldValues values) {
    if (!wellFormed || found[pointer] == IN_ELEMENTS) {
      values.markUnindexable();
    } else if (found[pointer] != ABSENT) {
      at = found[pointer];
      addValues(values);
    }
  }

  private void addValues(FieldValues values) {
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
    value(0, 0);
    switch (first) {
      case 'n' -> {}
      case '{', '[', 't', 'f' -> values.markUnindexable();
      case '"' -> values.addText(decode(start + 1, at - 1));
      default -> values.addNumber(utf8(start, at));
    }
  }

  /**
   * Skips a value. Like the methods below, returns whether it is well-formed.
   *
   * @param onPath a bit for each pointer that leads here
   */
  private boolean value(int depth, int onPath) {
    int first = skipSpace();
    int descends = 0;
    for (int rest = onPath; rest != 0; rest &= rest - 1) {
      int i = Integer.numberOfTrailingZeros(rest);
      boolean ends = depth == pointers.get(i).size();
      // Of duplicate members the last one counts, even if it lacks the rest of the path.
      found[i] = ends ? at : ABSENT;
      descends |= ends ? 0 : 1 << i;
    }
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

  private boolean object(int depth, int descends) {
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
      int onPath = descends == 0 ? 0 : named(descends, depth, start + 1, at - 1);
      if (!token(':') || !value(depth + 1, onPath)) {
        return false;
      }
    } while (token(','));
    return token('}');
  }

  /** Selects the pointers whose token at a depth is the last string. */
  private int named(int candidates, int depth, int from, int to) {
    if (!escaped) {
      return withToken(candidates, depth, text, from, to);
    }
    String name = decode(from, to);
    // Encoding would turn an unpaired surrogate into a question mark.
    return FieldValues.isValue(name) ? withToken(candidates, depth, name) : 0;
  }

  private int withToken(int candidates, int depth, String token) {
    byte[] bytes = token.getBytes(StandardCharsets.UTF_8);
    return withToken(candidates, depth, bytes, 0, bytes.length);
  }

  private int withToken(int candidates, int depth, byte[] bytes, int from, int to) {
    int matching = 0;
    for (int rest = candidates; rest != 0; rest &= rest - 1) {
      int i = Integer.numberOfTrailingZeros(rest);
      byte[] token = pointers.get(i).get(depth);
      matching |= Arrays.equals(bytes, from, to, token, 0, token.length) ? 1 << i : 0;
    }
    return matching;
  }

  private boolean array(int depth, int descends) {
    at++;
    if (token(']')) {
      return true;
    }
    int numbered = descends;
    for (int rest = descends; rest != 0; rest &= rest - 1) {
      int i = Integer.numberOfTrailingZeros(rest);
      if (!DIGITS
          .matcher(new String(pointers.get(i).get(depth), StandardCharsets.UTF_8))
          .matches()) {
        found[i] = IN_ELEMENTS;
        numbered &= ~(1 << i);
      }
    }
    int index = 0;
    do {
      int onPath = numbered == 0 ? 0 : withToken(numbered, depth, Integer.toString(index++));
      if (!value(depth + 1, onPath)) {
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

  boolean token(char wanted) {
    skipSpace();
    return take(wanted);
  }

  /** Returns the next byte that is not white space, without consuming it. */
  int skipSpace() {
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
