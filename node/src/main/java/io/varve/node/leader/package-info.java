/** Support for the leader's changes outside the append pipeline. */
@NullMarked
package io.varve.node.leader;

import org.jspecify.annotations.NullMarked;
