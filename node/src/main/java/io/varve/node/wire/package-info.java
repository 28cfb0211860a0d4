/** Converts outcomes, events, times and errors to API messages, for all of the node's packages. */
@NullMarked
package io.varve.node.wire;

import org.jspecify.annotations.NullMarked;
