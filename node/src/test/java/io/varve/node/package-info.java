/** Whole-node tests and their fixtures. */
@NullMarked
package io.varve.node;

import org.jspecify.annotations.NullMarked;
