/** What tests of all modules use: waiting, ports, other programs, the pages of the manual. */
@NullMarked
package io.varve.testing;

import org.jspecify.annotations.NullMarked;
