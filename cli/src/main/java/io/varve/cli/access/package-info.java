/** {@code varve access}: the access tokens of services and administrators. */
@NullMarked
package io.varve.cli.access;

import org.jspecify.annotations.NullMarked;
