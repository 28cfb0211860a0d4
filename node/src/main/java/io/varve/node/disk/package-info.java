/** A node's data directory: identity, free space, and the handling of disk failures. */
@NullMarked
package io.varve.node.disk;

import org.jspecify.annotations.NullMarked;
