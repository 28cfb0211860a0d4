/** Parses import files into entries: lines, JSON values or table rows. */
@NullMarked
package io.varve.cli.transfer.formats;

import org.jspecify.annotations.NullMarked;
