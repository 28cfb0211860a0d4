/**
 * Who belongs to the cluster, the calls to them, and changes of members and of the format level.
 */
@NullMarked
package io.varve.node.membership;

import org.jspecify.annotations.NullMarked;
