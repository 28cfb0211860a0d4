/** Runs a node's background jobs, and creates its thread pools. */
@NullMarked
package io.varve.node.scheduling;

import org.jspecify.annotations.NullMarked;
