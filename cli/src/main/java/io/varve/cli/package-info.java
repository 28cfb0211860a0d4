/**
 * The {@code varve} command line: one class per command, one package per topic. This package has
 * the entry point and the list of commands.
 *
 * <p>Commands reach a cluster only through the Java client. Results go to standard output, as text
 * or, with {@code --json}, one JSON object per line. Errors go to standard error. See {@link
 * io.varve.cli.command.ExitCode} for exit codes.
 */
@NullMarked
package io.varve.cli;

import org.jspecify.annotations.NullMarked;
