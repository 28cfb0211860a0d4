/**
 * The model of read models: seeded histories of a service's life, in every client, as processes on
 * PostgreSQL. {@link io.varve.readmodels.History} has the steps, and {@link
 * io.varve.readmodels.Oracle} the promise.
 */
@NullMarked
package io.varve.readmodels;

import org.jspecify.annotations.NullMarked;
