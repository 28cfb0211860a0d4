package io.varve.statemachine.fields;

import com.google.protobuf.ByteString;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Pattern;

/** Replaces the values at pointers in one JSON text with null, and keeps all other bytes. */
final class JsonNuller {
  private static final String EVERY = "*";
  private static final ByteString NULL = ByteString.copyFromUtf8("null");
  private static final Pattern INDEX = Pattern.compile("[0-9]+");

  /** Null is longer than a digit, and the event must still fit into a message. */
  private static final int MAX_GROWTH_BYTES = 64 << 10;

  private final ByteString json;
  private final String place;
  private final List<List<String>> pointers;
  private final JsonScanner scanner;
  private final BitSet matched = new BitSet();
  private final ByteString.Output out = ByteString.newOutput();
  private int copiedUpTo;

  /**
   * Prepares to rewrite any bytes.
   *
   * @param place the text's name in messages
   * @param pointers the tokens of 1 to 32 pointers
   */
  JsonNuller(ByteString json, String place, List<List<String>> pointers) {
    this.json = json;
    this.place = place;
    this.pointers = pointers;
    this.scanner = new JsonScanner(json, List.of(), 0);
  }

  /** Returns the new text. Call it once. */
  ByteString rewrite() throws Redaction.Refusal {
    if (!scanner.isWellFormed()) {
      throw Redaction.Refusal.ofEvent("its " + place + " is not JSON");
    }
    scanner.rewind();
    value(0, -1 >>> (Integer.SIZE - pointers.size()));
    ByteString rewritten = out.toByteString().concat(json.substring(copiedUpTo));
    if (rewritten.size() - json.size() > MAX_GROWTH_BYTES) {
      throw new Redaction.Refusal(
          "its " + place + " would grow by over 64 KiB; name an array, not its elements");
    }
    return rewritten;
  }

  /** The pointers that had a value other than null. */
  BitSet matched() {
    return matched;
  }

  /**
   * Consumes a value.
   *
   * @param onPath a bit for each pointer that leads here
   */
  private void value(int depth, int onPath) throws Redaction.Refusal {
    int first = scanner.skipSpace();
    boolean isErased = false;
    for (int i = 0; i < pointers.size(); i++) {
      if (has(onPath, i) && pointers.get(i).size() == depth && first != 'n') {
        matched.set(i);
        isErased = true;
      }
    }
    if (isErased) {
      write(json.substring(copiedUpTo, scanner.offset()));
      write(NULL);
      scanner.skipValue();
      copiedUpTo = scanner.offset();
    } else if (onPath != 0 && scanner.token('{')) {
      while (!scanner.token('}')) {
        value(depth + 1, following(onPath, depth, scanner.name()));
        scanner.token(',');
      }
    } else if (onPath != 0 && scanner.token('[')) {
      for (int index = 0; !scanner.token(']'); index++) {
        if (index == 0) {
          requireElementTokens(onPath, depth);
        }
        value(depth + 1, following(onPath, depth, Integer.toString(index)));
        scanner.token(',');
      }
    } else {
      scanner.skipValue();
    }
  }

  private int following(int onPath, int depth, String name) {
    int following = 0;
    for (int i = 0; i < pointers.size(); i++) {
      if (has(onPath, i)) {
        String token = pointers.get(i).get(depth);
        following |= token.equals(name) || token.equals(EVERY) ? 1 << i : 0;
      }
    }
    return following;
  }

  /** The elements may have the named member, which the caller would believe erased. */
  private void requireElementTokens(int onPath, int depth) throws Redaction.Refusal {
    for (int i = 0; i < pointers.size(); i++) {
      String token = has(onPath, i) ? pointers.get(i).get(depth) : EVERY;
      if (!token.equals(EVERY) && !INDEX.matcher(token).matches()) {
        throw new Redaction.Refusal(
            "its "
                + place
                + " has an array where a pointer names the member \""
                + token
                + "\"; put /* before that name");
      }
    }
  }

  private static boolean has(int bits, int index) {
    return (bits & 1 << index) != 0;
  }

  private void write(ByteString bytes) {
    out.write(bytes.toByteArray(), 0, bytes.size());
  }
}
