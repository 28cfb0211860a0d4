/** Human-readable formatting of events, results and tables. */
@NullMarked
package io.varve.cli.text;

import org.jspecify.annotations.NullMarked;
