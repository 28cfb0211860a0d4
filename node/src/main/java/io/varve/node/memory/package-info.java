/** A process's memory limit and use. */
@NullMarked
package io.varve.node.memory;

import org.jspecify.annotations.NullMarked;
