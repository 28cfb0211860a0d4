package io.varve.statemachine.condition;

/** The kinds of labels that scopes and filters can name. */
public enum LabelKind {
  SOURCE_TYPE(1),
  STREAM_TYPE(2),
  STREAM_ID(3),
  EVENT_TYPE(4),
  TAG(5),
  /** A value in a field index. Expiry marks use code 6. */
  FIELD(7);

  private final int code;

  LabelKind(int code) {
    this.code = code;
  }

  /** The stored code of this kind, 1 to 127. It must never change. */
  public int code() {
    return code;
  }

  /**
   * The kind with a code.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static LabelKind of(int code) {
    for (LabelKind kind : values()) {
      if (kind.code == code) {
        return kind;
      }
    }
    throw new IllegalArgumentException("no label kind has code " + code);
  }
}
