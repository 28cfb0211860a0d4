/** Baselines that keep released APIs compatible. */
@NullMarked
package io.varve.testing.api;

import org.jspecify.annotations.NullMarked;
