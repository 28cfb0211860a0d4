/** The checkpoint store for relational databases. */
@NullMarked
package io.varve.client.internal.projections.jdbc;

import org.jspecify.annotations.NullMarked;
