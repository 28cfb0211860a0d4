/** What all checkpoint stores share. */
@NullMarked
package io.varve.client.internal.projections.stores;

import org.jspecify.annotations.NullMarked;
