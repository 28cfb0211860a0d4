/** What files hold that may be events: lines, JSON values, rows. */
@NullMarked
package io.varve.cli.entries;

import org.jspecify.annotations.NullMarked;
