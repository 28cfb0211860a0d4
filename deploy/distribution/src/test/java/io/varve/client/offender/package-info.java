/** Classes that break the client's rules on purpose, for the architecture test to detect. */
@NullMarked
package io.varve.client.offender;

import org.jspecify.annotations.NullMarked;
