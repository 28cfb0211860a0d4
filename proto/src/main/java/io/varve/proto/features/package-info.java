/** What the other side supports: negotiated API features, and capabilities by format level. */
@NullMarked
package io.varve.proto.features;

import org.jspecify.annotations.NullMarked;
