/** Tests of the errors returned to clients. */
@NullMarked
package io.varve.node.wire;

import org.jspecify.annotations.NullMarked;
