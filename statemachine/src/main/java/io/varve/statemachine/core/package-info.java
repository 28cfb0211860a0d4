/**
 * The deterministic core: decides commands in log order and writes their changes. It reads no
 * clock, random number or configuration, so every node reaches the same result.
 */
@NullMarked
package io.varve.statemachine.core;

import org.jspecify.annotations.NullMarked;
