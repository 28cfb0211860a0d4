package io.varve.peers;

import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/** The event of {@link CommandDriver}: about 220 bytes of JSON, which compress like real data. */
record Payment(
    String paymentId, String traceId, String payee, int amountCents, String method, String note) {

  static final String TYPE = "Payment";
  static final String SOURCE_TYPE = "Account";

  static Payment random() {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    return new Payment(
        new UUID(random.nextLong(), random.nextLong()).toString(),
        new UUID(random.nextLong(), random.nextLong()).toString(),
        "merchant-" + random.nextInt(100_000),
        random.nextInt(1_000_000),
        random.nextBoolean() ? "credit-card" : "direct-debit",
        "payment for invoice " + random.nextInt(10_000_000));
  }

  String json() {
    return ("{\"paymentId\":\"" + paymentId + "\",\"traceId\":\"" + traceId)
        + ("\",\"payee\":\"" + payee + "\",\"amountCents\":" + amountCents)
        + (",\"method\":\"" + method + "\",\"note\":\"" + note + "\"}");
  }
}
