/** Applies one log's events, with a worker per partition. */
@NullMarked
package io.varve.client.internal.projections.partitions;

import org.jspecify.annotations.NullMarked;
