@NullMarked
package io.varve.spring.shop;

import org.jspecify.annotations.NullMarked;
