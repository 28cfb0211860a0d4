/** A node's data directory: whose it is, how much room it has, and what is done when it fails. */
@NullMarked
package io.varve.node.disk;

import org.jspecify.annotations.NullMarked;
