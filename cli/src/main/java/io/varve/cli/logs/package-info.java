/** {@code varve log}: makes, lists and drops logs. */
@NullMarked
package io.varve.cli.logs;

import org.jspecify.annotations.NullMarked;
