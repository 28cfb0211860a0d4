/** Tests of the event file readers. */
@NullMarked
package io.varve.cli.entries;

import org.jspecify.annotations.NullMarked;
