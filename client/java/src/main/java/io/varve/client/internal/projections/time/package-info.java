/** The clock of projections, which tests simulate, and what waits by it. Not part of the API. */
@NullMarked
package io.varve.client.internal.projections.time;

import org.jspecify.annotations.NullMarked;
