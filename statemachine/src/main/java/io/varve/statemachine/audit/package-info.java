/**
 * Checks a store's records and indexes against each other, independently of the code that writes
 * them: it reads raw rows, and computes the chain hash from its specification.
 *
 * <p>The entry point is {@link io.varve.statemachine.audit.StoreAudit}.
 */
@NullMarked
package io.varve.statemachine.audit;

import org.jspecify.annotations.NullMarked;
