/**
 * The log's executable specification: the reference model ({@link
 * io.varve.statemachine.model.LogModel}), property tests that compare it with the core on generated
 * histories, and transcripts, which are the best introduction.
 */
@NullMarked
package io.varve.statemachine.model;

import org.jspecify.annotations.NullMarked;
