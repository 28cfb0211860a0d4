/** All that calls Ratis or works around it. No other package of the node knows Ratis. */
@NullMarked
package io.varve.node.raft;

import org.jspecify.annotations.NullMarked;
