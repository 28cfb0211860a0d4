/** Tests of the package of the same name. */
@NullMarked
package io.varve.demo;

import org.jspecify.annotations.NullMarked;
