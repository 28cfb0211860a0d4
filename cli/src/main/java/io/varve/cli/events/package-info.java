/** The commands that append and read events. */
@NullMarked
package io.varve.cli.events;

import org.jspecify.annotations.NullMarked;
