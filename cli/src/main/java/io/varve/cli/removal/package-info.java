/** {@code varve erase}, {@code rule} and {@code trim}: erasure and retention. */
@NullMarked
package io.varve.cli.removal;

import org.jspecify.annotations.NullMarked;
