/** Encoding detection and decoding for user-supplied text files. */
@NullMarked
package io.varve.text;

import org.jspecify.annotations.NullMarked;
