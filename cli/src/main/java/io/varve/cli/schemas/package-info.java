/** {@code varve schema}: the schemas of event types. */
@NullMarked
package io.varve.cli.schemas;

import org.jspecify.annotations.NullMarked;
