/** The service behind the demonstration's theatre: it decides who gets which seat. */
@NullMarked
package io.varve.demo.theatre;

import org.jspecify.annotations.NullMarked;
