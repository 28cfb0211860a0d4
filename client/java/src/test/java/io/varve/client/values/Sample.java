package io.varve.client.values;

/** One declared type and one of its values, as source code in each language. */
record Sample(Code java, Code javaScript, Code python) {
  /**
   * The code of one language.
   *
   * @param written what a program passes when it makes the event
   * @param expected what it must get when it reads the event
   */
  record Code(String type, String written, String expected) {
    static Code of(String type, String value) {
      return new Code(type, value, value);
    }

    /** Puts the type and the values into format strings. */
    Code within(String typeFormat, String valueFormat) {
      return new Code(
          typeFormat.formatted(type),
          valueFormat.formatted(written),
          valueFormat.formatted(expected));
    }
  }
}
