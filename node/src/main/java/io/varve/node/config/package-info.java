/** A node's settings, and a YAML reader that reports errors by key and line. */
@NullMarked
package io.varve.node.config;

import org.jspecify.annotations.NullMarked;
