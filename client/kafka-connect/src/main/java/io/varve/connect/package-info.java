/** A Kafka Connect source that copies the events of Varve's logs into topics. */
@NullMarked
package io.varve.connect;

import org.jspecify.annotations.NullMarked;
