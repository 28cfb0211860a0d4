/** Manages field indexes, and drives their builds. */
@NullMarked
package io.varve.node.indexes;

import org.jspecify.annotations.NullMarked;
