@NullMarked
package io.varve.spring.json;

import org.jspecify.annotations.NullMarked;
