/** Sends appends to the leader, and again until their outcome is known. Not for callers. */
@NullMarked
package io.varve.client.internal.append;

import org.jspecify.annotations.NullMarked;
