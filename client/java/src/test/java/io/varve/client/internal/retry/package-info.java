@NullMarked
package io.varve.client.internal.retry;

import org.jspecify.annotations.NullMarked;
