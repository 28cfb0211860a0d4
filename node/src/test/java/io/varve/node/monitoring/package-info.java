@NullMarked
package io.varve.node.monitoring;

import org.jspecify.annotations.NullMarked;
