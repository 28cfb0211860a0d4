package io.varve.client.values;

import io.varve.client.values.Sample.Code;
import java.util.Map;

/** A value that JSON would change, which each language must refuse with a fitting remedy. */
enum Hazard {
  NONE(Code.of("", ""), Code.of("", ""), Code.of("", ""), Map.of()),

  TIME_OF_UNDECLARED_TYPE(
      Code.of("Object", "Instant.EPOCH"),
      Code.of("z.date()", "new Date(0)"),
      Code.of("Any", "EPOCH"),
      Map.of(Language.JAVA, "declare", Language.JAVASCRIPT, "time()", Language.PYTHON, "declare")),

  /** Java takes a list with the same elements for equal, so its set has an element that changes. */
  SET_OF_UNDECLARED_TYPE(
      Code.of("Object", "Set.of(Size.SMALL)"),
      Code.of("z.set(z.int())", "new Set([1])"),
      Code.of("Any", "{1}"),
      Map.of(
          Language.JAVA, "declare", Language.JAVASCRIPT, "z.array()", Language.PYTHON, "declare")),

  HIDDEN_STATE(
      Code.of("Visible", "new Hidden()"),
      Code.of("z.instanceof(Hidden)", "new Hidden()"),
      Code.of("Any", "Hidden()"),
      Map.of(
          Language.JAVA,
          "sealed",
          Language.JAVASCRIPT,
          "plain data",
          Language.PYTHON,
          "dataclass"));

  @SuppressWarnings("ImmutableEnumChecker") // Records of strings.
  final Sample sample;

  @SuppressWarnings("ImmutableEnumChecker") // Made by Map.of.
  final Map<Language, String> remedies;

  Hazard(Code java, Code javaScript, Code python, Map<Language, String> remedies) {
    this.sample = new Sample(java, javaScript, python);
    this.remedies = remedies;
  }
}
