/** {@code varve kubernetes-secrets}: the job that creates and renews a cluster's Secrets. */
@NullMarked
package io.varve.cli.kubernetes;

import org.jspecify.annotations.NullMarked;
