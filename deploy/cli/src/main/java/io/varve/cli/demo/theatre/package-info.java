/** The service behind the demonstration's theatre: it decides who gets which seat. */
@NullMarked
package io.varve.cli.demo.theatre;

import org.jspecify.annotations.NullMarked;
