package io.varve.node.pipeline;

/**
 * Why an append is refused, unless it proves to be a retry.
 *
 * @param event the index of the first event at fault, or {@link #WHOLE_APPEND}
 * @param answer what its caller is told
 */
public record Objection(int event, PipelineAnswer answer) {

  /** No one event is at fault: only an append that has landed completely is spared. */
  static final int WHOLE_APPEND = -1;
}
