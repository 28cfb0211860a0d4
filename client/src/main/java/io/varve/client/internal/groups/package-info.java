/** The calls of consumer groups, as they go over the wire. Not part of the API. */
@NullMarked
package io.varve.client.internal.groups;

import org.jspecify.annotations.NullMarked;
