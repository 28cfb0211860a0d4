/**
 * Assigns the partitions of a projection to runners, through events in its log. Not part of the
 * API.
 */
@NullMarked
package io.varve.client.internal.projections.leases;

import org.jspecify.annotations.NullMarked;
