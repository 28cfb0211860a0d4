/** Warnings, checks of names, and safe display of untrusted text. Not part of the client's API. */
@NullMarked
package io.varve.client.internal.text;

import org.jspecify.annotations.NullMarked;
