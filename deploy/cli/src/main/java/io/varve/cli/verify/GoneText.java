package io.varve.cli.verify;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;

/**
 * What a log has let go of, and what its chain hash still proves. Says nothing of a log that has
 * all its events.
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
