/** Consumers of groups: handlers that share the events of a log, each source in order. */
@NullMarked
package io.varve.client.groups;

import org.jspecify.annotations.NullMarked;
