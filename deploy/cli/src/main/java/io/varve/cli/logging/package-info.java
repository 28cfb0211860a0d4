/** How the program logs. */
@NullMarked
package io.varve.cli.logging;

import org.jspecify.annotations.NullMarked;
