/** {@code varve group}: consumer groups. */
@NullMarked
package io.varve.cli.groups;

import org.jspecify.annotations.NullMarked;
