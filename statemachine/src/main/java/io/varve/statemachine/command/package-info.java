/**
 * Reads the usual appends from a command's bytes, without making messages of them. Whatever is
 * unusual is left to the generated parser.
 */
@NullMarked
package io.varve.statemachine.command;

import org.jspecify.annotations.NullMarked;
