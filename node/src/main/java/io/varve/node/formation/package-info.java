/** How a node founds a cluster, joins one, and gets its vote back after a lost disk. */
@NullMarked
package io.varve.node.formation;

import org.jspecify.annotations.NullMarked;
