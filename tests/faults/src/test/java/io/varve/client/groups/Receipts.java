package io.varve.client.groups;

import java.util.function.LongConsumer;

/** Lets tests in other packages observe a consumer's receipts. */
public final class Receipts {
  private Receipts() {}

  /** Reports the number of each delivery whose answer has durably taken effect. */
  public static void onConfirmed(GroupConsumer.Builder consumer, LongConsumer listener) {
    consumer.onReceipt(receipt -> receipt.confirmed().forEach(listener::accept));
  }
}
