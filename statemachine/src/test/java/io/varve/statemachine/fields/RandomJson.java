package io.varve.statemachine.fields;

import java.util.List;
import java.util.Random;
import java.util.StringJoiner;

/** Generates JSON with escapes, duplicate members, white space and large numbers. */
final class RandomJson {
  private static final List<String> NAMES =
      List.of("a", "a", "\\u0061", "b", "0", "", "ä", "a\\/~");
  private static final List<String> SCALARS =
      List.of(
          "7",
          "-0",
          "7.0",
          "70e-1",
          "1E+2",
          "0.5",
          "-0.0",
          "12345678901234567890123",
          "true",
          "false",
          "null",
          "\"7\"",
          "\"\"",
          "\"Köln 😀\"",
          "\"\\ud83d\\ude00\"",
          "\"\\ud83d\"",
          "\"\\u0000\"",
          "\"\\\"\\\\\\b\\f\\n\\r\\t\"");

  private final Random random;

  RandomJson(Random random) {
    this.random = random;
  }

  String json(int depth) {
    int kind = random.nextInt(depth + 1);
    String space = pick(List.of("", "", " ", "\r\n\t"));
    if (kind == 0) {
      return space + pick(SCALARS) + space;
    }
    StringJoiner text =
        kind == 1
            ? new StringJoiner(",", "[" + space, "]")
            : new StringJoiner("," + space, "{" + space, "}");
    for (int i = random.nextInt(4); i > 0; i--) {
      text.add((kind == 1 ? "" : '"' + pick(NAMES) + '"' + space + ":") + json(depth - 1));
    }
    return text.toString();
  }

  String damaged(String json) {
    int at = json.offsetByCodePoints(0, random.nextInt(json.codePointCount(0, json.length())));
    return json.substring(0, at)
        + pick(
            List.of(
                "", "", "\"", "\\", ",", ":", "[", "]", "{", "}", "0", ".", "-", "+", "\n", "x"))
        + json.substring(json.offsetByCodePoints(at, random.nextInt(2)));
  }

  String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
