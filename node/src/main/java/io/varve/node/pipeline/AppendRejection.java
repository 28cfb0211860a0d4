package io.varve.node.pipeline;

/**
 * The reason to reject an append, unless it proves to be a retry.
 *
 * @param event the index of the first offending event, or {@link #WHOLE_APPEND}
 * @param answer the answer for the caller
 */
public record AppendRejection(int event, PipelineAnswer answer) {

  /** No single event is at fault, so only an append that has committed completely is exempt. */
  public static final int WHOLE_APPEND = -1;
}
