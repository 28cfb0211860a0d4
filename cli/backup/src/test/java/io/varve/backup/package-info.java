@NullMarked
package io.varve.backup;

import org.jspecify.annotations.NullMarked;
