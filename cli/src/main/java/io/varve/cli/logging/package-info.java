/** Logging configuration. */
@NullMarked
package io.varve.cli.logging;

import org.jspecify.annotations.NullMarked;
