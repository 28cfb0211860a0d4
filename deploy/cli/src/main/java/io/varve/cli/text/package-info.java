/** Events, results and tables as lines for people. */
@NullMarked
package io.varve.cli.text;

import org.jspecify.annotations.NullMarked;
