/** Finds the cluster that serves a log. */
@NullMarked
package io.varve.client.internal.routing;

import org.jspecify.annotations.NullMarked;
