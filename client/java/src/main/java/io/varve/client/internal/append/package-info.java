/** Sends appends to the leader and retries until their outcome is known. Not public API. */
@NullMarked
package io.varve.client.internal.append;

import org.jspecify.annotations.NullMarked;
