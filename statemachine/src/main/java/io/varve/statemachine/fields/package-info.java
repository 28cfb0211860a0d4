/**
 * Extracts the values of field indexes from events, and erases fields, as the storage format
 * specifies.
 */
@NullMarked
package io.varve.statemachine.fields;

import org.jspecify.annotations.NullMarked;
