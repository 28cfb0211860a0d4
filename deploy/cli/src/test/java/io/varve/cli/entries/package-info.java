/** Tests of what files hold that may be events. */
@NullMarked
package io.varve.cli.entries;

import org.jspecify.annotations.NullMarked;
