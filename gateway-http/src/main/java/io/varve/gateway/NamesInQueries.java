package io.varve.gateway;

import java.lang.reflect.Field;
import java.util.BitSet;

/**
 * Lets query strings carry every name that the log accepts. Armeria rejects most control characters
 * there, even percent-encoded, before any handler runs, and has no setting for this. The gateway
 * only compares names, and escapes them on output.
 */
final class NamesInQueries {

  private static final String TABLE = "com.linecorp.armeria.internal.common.DefaultRequestTarget";

  private NamesInQueries() {}

  /** Allows all of ASCII but NUL, percent-encoded, for the whole process. */
  static synchronized void allow() {
    try {
      Field allowed = Class.forName(TABLE).getDeclaredField("QUERY_ALLOWED_IF_ENCODED");
      allowed.setAccessible(true);
      ((BitSet) allowed.get(null)).set(1, 128);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(
          "unsupported Armeria version: cannot find its table of query characters", e);
    }
  }
}
