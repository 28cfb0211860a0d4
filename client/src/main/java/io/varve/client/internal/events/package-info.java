/** Inspects the classes of events. Not part of the API. */
@NullMarked
package io.varve.client.internal.events;

import org.jspecify.annotations.NullMarked;
