package io.varve.cli.verify;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;

/**
 * Reports erased and expired counts, and from where the hash chain is unbroken. Reports nothing for
 * a complete log.
 */
final class GoneText {

  private GoneText() {}

  static void write(JsonGenerator out, long erased, long expired, long unbrokenFrom)
      throws IOException {
    if (erased + expired > 0) {
      out.writeNumberField("erased", erased);
      out.writeNumberField("expired", expired);
      out.writeNumberField("unbrokenFrom", unbrokenFrom);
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
