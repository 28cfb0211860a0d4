/**
 * The harness that starts nodes in the test's own process: {@link
 * io.varve.testing.nodes.TestCluster}.
 */
@NullMarked
package io.varve.testing.nodes;

import org.jspecify.annotations.NullMarked;
