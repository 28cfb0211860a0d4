package io.varve.client;

/**
 * The run starts after the buffer's next expected sequence number. This attempt appended nothing.
 * Resend the buffer from {@link #expectedSequence()}; events that have already committed are
 * skipped.
 */
public final class SequenceGapException extends VarveException {
  private static final long serialVersionUID = 1L;

  private final long expectedSequence;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param expectedSequence the next expected sequence number
   */
  public SequenceGapException(String message, long expectedSequence) {
    super(ErrorCode.SEQUENCE_GAP, message, "", null);
    this.expectedSequence = expectedSequence;
  }

  /** Returns the next expected sequence number, from 1. */
  public long expectedSequence() {
    return expectedSequence;
  }
}
