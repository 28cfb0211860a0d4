/** Moving logs between clusters: the steps, and reading and writing a log's image. */
@NullMarked
package io.varve.node.moves;

import org.jspecify.annotations.NullMarked;
