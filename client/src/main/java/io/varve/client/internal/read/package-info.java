/** Reads and subscriptions, which resume at another node. Not for callers. */
@NullMarked
package io.varve.client.internal.read;

import org.jspecify.annotations.NullMarked;
