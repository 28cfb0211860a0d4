@NullMarked
package io.varve.client.files;

import org.jspecify.annotations.NullMarked;
