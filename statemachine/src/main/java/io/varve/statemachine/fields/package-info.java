/** Extracts the values of field indexes from events, as the storage format specifies. */
@NullMarked
package io.varve.statemachine.fields;

import org.jspecify.annotations.NullMarked;
