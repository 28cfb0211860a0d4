/** Removes erased, dropped and expired data from a node's files. */
@NullMarked
package io.varve.node.purge;

import org.jspecify.annotations.NullMarked;
