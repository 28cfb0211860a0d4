/**
 * Consumer groups. The leader's {@link io.varve.node.groups.Coordinator} hands events out, and
 * writes what was acknowledged into a log of Varve's own.
 */
@NullMarked
package io.varve.node.groups;

import org.jspecify.annotations.NullMarked;
