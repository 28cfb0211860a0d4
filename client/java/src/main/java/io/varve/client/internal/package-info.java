/** The client's implementation. Not public API; may change without notice. */
@NullMarked
package io.varve.client.internal;

import org.jspecify.annotations.NullMarked;
