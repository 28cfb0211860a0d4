@NullMarked
package io.varve.client.values;

import org.jspecify.annotations.NullMarked;
