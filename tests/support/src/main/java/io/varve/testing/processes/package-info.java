/**
 * The harness that starts nodes as processes, {@link io.varve.testing.processes.ProcessCluster},
 * and its disk and network fault injection. A module that uses it needs {@code varve-cli} on its
 * class path.
 */
@NullMarked
package io.varve.testing.processes;

import org.jspecify.annotations.NullMarked;
