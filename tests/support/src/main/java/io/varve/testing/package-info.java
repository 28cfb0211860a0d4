/** Test utilities for all modules: polling, ports, external programs and the manual's pages. */
@NullMarked
package io.varve.testing;

import org.jspecify.annotations.NullMarked;
