/**
 * Verifies files against their checksums without disturbing other readers. Callers schedule and
 * throttle the checks.
 */
@NullMarked
package io.varve.statemachine.scrub;

import org.jspecify.annotations.NullMarked;
