/** Browser tests of example applications that the command line runs. */
@NullMarked
package io.varve.cli.demo;

import org.jspecify.annotations.NullMarked;
