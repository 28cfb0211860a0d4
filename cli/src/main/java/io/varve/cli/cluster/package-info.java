/** {@code varve cluster}: describing and changing members, the leader and the format level. */
@NullMarked
package io.varve.cli.cluster;

import org.jspecify.annotations.NullMarked;
