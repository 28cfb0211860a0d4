/** Selects the events of a projection, a partition or a parked source. Not part of the API. */
@NullMarked
package io.varve.client.internal.projections.selection;

import org.jspecify.annotations.NullMarked;
