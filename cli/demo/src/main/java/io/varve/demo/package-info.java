/**
 * The demo: three nodes in one process, sample histories, and a script that shows and checks
 * Varve's guarantees.
 */
@NullMarked
package io.varve.demo;

import org.jspecify.annotations.NullMarked;
