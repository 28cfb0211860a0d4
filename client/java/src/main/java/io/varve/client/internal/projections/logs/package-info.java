/** Runs a projection on every log of a prefix, in turns. */
@NullMarked
package io.varve.client.internal.projections.logs;

import org.jspecify.annotations.NullMarked;
