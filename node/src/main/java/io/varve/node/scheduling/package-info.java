/** A node's clock, background jobs and thread pools. */
@NullMarked
package io.varve.node.scheduling;

import org.jspecify.annotations.NullMarked;
