/** Warnings, and safe display of untrusted text. Internal: not part of the client's API. */
@NullMarked
package io.varve.client.text;

import org.jspecify.annotations.NullMarked;
