/** The wire protocol of consumer groups. Not public API. */
@NullMarked
package io.varve.client.internal.groups;

import org.jspecify.annotations.NullMarked;
