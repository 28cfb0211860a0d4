/** Permissions of the directories that hold events. */
@NullMarked
package io.varve.files;

import org.jspecify.annotations.NullMarked;
