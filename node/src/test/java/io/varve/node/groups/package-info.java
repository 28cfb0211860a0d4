/** Tests of consumer groups under a simulated clock. */
@NullMarked
package io.varve.node.groups;

import org.jspecify.annotations.NullMarked;
