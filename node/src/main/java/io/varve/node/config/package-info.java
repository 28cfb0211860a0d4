/** A node's settings. */
@NullMarked
package io.varve.node.config;

import org.jspecify.annotations.NullMarked;
