/** Real database servers for tests. */
@NullMarked
package io.varve.testing.databases;

import org.jspecify.annotations.NullMarked;
