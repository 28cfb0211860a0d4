/** {@code varve index}: creates, lists and drops field indexes. */
@NullMarked
package io.varve.cli.indexes;

import org.jspecify.annotations.NullMarked;
