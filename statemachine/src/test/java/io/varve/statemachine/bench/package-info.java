/**
 * Benchmarks with pass thresholds; run manually, see {@code docs/performance.md}. Their names keep
 * them out of {@code mvn verify}.
 */
@NullMarked
package io.varve.statemachine.bench;

import org.jspecify.annotations.NullMarked;
