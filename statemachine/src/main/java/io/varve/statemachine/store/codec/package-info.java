/** Encodes event records, and computes their salts, digests and hashes. */
@NullMarked
package io.varve.statemachine.store.codec;

import org.jspecify.annotations.NullMarked;
