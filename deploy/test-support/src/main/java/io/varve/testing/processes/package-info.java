/**
 * The harness that starts nodes as processes, {@link io.varve.testing.processes.ProcessCluster},
 * with the disks and networks that it can break. The module that uses it must have {@code
 * varve-cli} on its class path.
 */
@NullMarked
package io.varve.testing.processes;

import org.jspecify.annotations.NullMarked;
