/** Tests of schemas without a cluster. */
@NullMarked
package io.varve.node.schemas;

import org.jspecify.annotations.NullMarked;
