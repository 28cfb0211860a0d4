/** A process's memory limit and use, and the JVM flags that enforce its budget. */
@NullMarked
package io.varve.node.memory;

import org.jspecify.annotations.NullMarked;
