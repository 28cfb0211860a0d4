@NullMarked
package io.varve.client.retry;

import org.jspecify.annotations.NullMarked;
