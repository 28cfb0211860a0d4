/**
 * Reads common appends directly from a command's bytes, without allocating protobuf messages.
 * Everything else falls back to the generated parser.
 */
@NullMarked
package io.varve.statemachine.command;

import org.jspecify.annotations.NullMarked;
