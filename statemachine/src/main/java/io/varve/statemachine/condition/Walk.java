package io.varve.statemachine.condition;

/**
 * A seekable iterator, forward or backward, over the positions of selected events, such as those of
 * a label, source or filter. These positions are the walk's <em>stops</em>.
 */
public interface Walk {

  /** Marks the end of a walk. No event has this position. */
  long NONE = 0;

  /**
   * Returns the first stop at or past a position in walk order, or {@link #NONE}. The position must
   * not move back between calls.
   */
  long seek(long position);

  /**
   * The steps that one {@link #seek} costs against the scope limit. It depends only on the log's
   * contents, not on the actual work.
   */
  default long steps() {
    return 1;
  }

  static Walk empty() {
    return position -> NONE;
  }
}
