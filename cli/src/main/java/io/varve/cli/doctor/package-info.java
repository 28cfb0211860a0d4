/** {@code varve doctor}: health checks and support bundles. */
@NullMarked
package io.varve.cli.doctor;

import org.jspecify.annotations.NullMarked;
