/**
 * Read models: SQL tables that typed handlers keep equal to a fold of the log, through deployments,
 * rollbacks and restores. Define a {@link io.varve.client.readmodels.ReadModel}, and run it with a
 * {@link io.varve.client.readmodels.ReadModelRunner}.
 */
@NullMarked
package io.varve.client.readmodels;

import org.jspecify.annotations.NullMarked;
