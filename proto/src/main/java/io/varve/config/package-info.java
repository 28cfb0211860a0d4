/** Configuration files, their overrides, and the memory budget, for nodes and gateways. */
@NullMarked
package io.varve.config;

import org.jspecify.annotations.NullMarked;
