/** A projection's settings, handlers and selection of events. */
@NullMarked
package io.varve.client.internal.projections.definition;

import org.jspecify.annotations.NullMarked;
