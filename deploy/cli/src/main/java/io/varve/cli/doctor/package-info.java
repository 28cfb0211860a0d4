/** What {@code varve doctor} looks at, and what it makes of it. */
@NullMarked
package io.varve.cli.doctor;

import org.jspecify.annotations.NullMarked;
