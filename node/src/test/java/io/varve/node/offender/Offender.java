package io.varve.node.offender;

import io.varve.node.PackageCyclesTest.OffendersFriend;

/** Depends on a package that depends on this one. */
public final class Offender {
  Class<?> friend() {
    return OffendersFriend.class;
  }
}
