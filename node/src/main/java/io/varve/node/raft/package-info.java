/**
 * The Ratis integration and its workarounds, listed in {@code docs/library-workarounds.md}. No
 * other package of the node depends on Ratis.
 */
@NullMarked
package io.varve.node.raft;

import org.jspecify.annotations.NullMarked;
