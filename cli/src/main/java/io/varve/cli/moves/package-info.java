/** The command that moves a log between clusters. */
@NullMarked
package io.varve.cli.moves;

import org.jspecify.annotations.NullMarked;
