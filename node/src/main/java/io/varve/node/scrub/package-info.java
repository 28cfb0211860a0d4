/** Detects disk corruption with a periodic, rate-limited scan. */
@NullMarked
package io.varve.node.scrub;

import org.jspecify.annotations.NullMarked;
