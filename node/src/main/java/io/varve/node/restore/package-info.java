/** How a backup becomes a new cluster's log, and what that cluster waits for. */
@NullMarked
package io.varve.node.restore;

import org.jspecify.annotations.NullMarked;
