/** The commands that run servers: {@code node}, {@code gateway} and {@code demo}. */
@NullMarked
package io.varve.cli.servers;

import org.jspecify.annotations.NullMarked;
