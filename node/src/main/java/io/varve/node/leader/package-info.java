/** What the leader needs to change the cluster outside the append pipeline. */
@NullMarked
package io.varve.node.leader;

import org.jspecify.annotations.NullMarked;
