@NullMarked
package io.varve.client.internal.files;

import org.jspecify.annotations.NullMarked;
