@NullMarked
package io.varve.client.groups;

import org.jspecify.annotations.NullMarked;
