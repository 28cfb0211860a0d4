@NullMarked
package io.varve.client.readmodels;

import org.jspecify.annotations.NullMarked;
