/** Tests of the canvas application. */
@NullMarked
package io.varve.demo.canvas;

import org.jspecify.annotations.NullMarked;
