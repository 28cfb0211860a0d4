/** {@code varve share}: gives, withdraws and lists shares. */
@NullMarked
package io.varve.cli.shares;

import org.jspecify.annotations.NullMarked;
