/** What all commands share: global flags, the console, output, errors and exit codes. */
@NullMarked
package io.varve.cli.command;

import org.jspecify.annotations.NullMarked;
