/** Classes that break the core's rules on purpose, for the architecture test to detect. */
@NullMarked
package io.varve.statemachine.offender;

import org.jspecify.annotations.NullMarked;
