/**
 * The Spring Boot starter: configures a {@link io.varve.client.VarveClient} from {@code varve.*}
 * properties.
 */
@NullMarked
package io.varve.spring;

import org.jspecify.annotations.NullMarked;
