/** Validates the structure and size of appends and filters. */
@NullMarked
package io.varve.statemachine.validation;

import org.jspecify.annotations.NullMarked;
