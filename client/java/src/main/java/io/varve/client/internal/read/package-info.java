/** Reads and subscriptions that resume on another node after a failure. Not public API. */
@NullMarked
package io.varve.client.internal.read;

import org.jspecify.annotations.NullMarked;
