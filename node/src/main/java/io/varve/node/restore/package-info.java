/** Restores a backup into a new cluster, and blocks appends until a majority has it. */
@NullMarked
package io.varve.node.restore;

import org.jspecify.annotations.NullMarked;
