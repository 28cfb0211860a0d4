/** Tests of the allowed dependencies between modules. */
@NullMarked
package io.varve.architecture;

import org.jspecify.annotations.NullMarked;
