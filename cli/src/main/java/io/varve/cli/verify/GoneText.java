package io.varve.cli.verify;

import tools.jackson.core.JsonGenerator;

/**
 * Reports erased and expired counts, and from where the hash chain is unbroken. Reports nothing for
 * a complete log.
 */
final class GoneText {

  private GoneText() {}

  static void write(JsonGenerator out, long erased, long expired, long unbrokenFrom) {
    if (erased + expired > 0) {
      out.writeNumberProperty("erased", erased);
      out.writeNumberProperty("expired", expired);
      out.writeNumberProperty("unbrokenFrom", unbrokenFrom);
    }
  }

  static String lines(long erased, long expired, long unbrokenFrom) {
    return erased + expired == 0
        ? ""
        : "\nerased: "
            + erased
            + ", expired: "
            + expired
            + "; the chain is unbroken from position "
            + unbrokenFrom;
  }
}
