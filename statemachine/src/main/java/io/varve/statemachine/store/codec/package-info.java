/** Encodes event records, and computes their salts, digests and chain hash. */
@NullMarked
package io.varve.statemachine.store.codec;

import org.jspecify.annotations.NullMarked;
