/**
 * Consumer groups. The leader's {@link io.varve.node.groups.Coordinator} delivers events and
 * records acknowledgements in a system log.
 */
@NullMarked
package io.varve.node.groups;

import org.jspecify.annotations.NullMarked;
