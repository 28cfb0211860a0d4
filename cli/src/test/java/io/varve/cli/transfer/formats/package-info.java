/** Tests of the event file readers. */
@NullMarked
package io.varve.cli.transfer.formats;

import org.jspecify.annotations.NullMarked;
