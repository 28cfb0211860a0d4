package io.varve.client.groups;

import io.varve.client.Answer;
import io.varve.client.Delivery;
import io.varve.client.Event;
import io.varve.client.VarveClient;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives deliveries to a handler, event by event, and answers them. */
final class HandlerThread extends Thread {
  private static final Logger LOG = LoggerFactory.getLogger(GroupConsumer.class);

  private final String group;
  private final DeliveryQueue inbox;
  private final Function<String, VarveClient> logs;
  private final GroupConsumer.RawHandler handler;

  /**
   * When the open delivery's ack timeout last started. A handler may restart it from any thread.
   */
  private volatile long sinceNanos;

  HandlerThread(
      String group,
      int number,
      DeliveryQueue inbox,
      Function<String, VarveClient> logs,
      GroupConsumer.RawHandler handler) {
    super("varve-group-" + group + "-" + number);
    this.group = group;
    this.inbox = inbox;
    this.logs = logs;
    this.handler = handler;
    setDaemon(true);
  }

  @Override
  public void run() {
    while (!inbox.isClosed()) {
      try {
        Optional<DeliveryQueue.Item> item = inbox.take();
        if (item.isPresent()) {
          long began = System.nanoTime();
          Answer answer = handle(item.get());
          inbox.finished(item.get(), answer, System.nanoTime() - began);
        }
      } catch (InterruptedException leftByAHandler) {
        // Only closing the inbox ends this thread.
      }
    }
  }

  private Answer handle(DeliveryQueue.Item item) {
    Delivery delivery = item.delivery();
    sinceNanos = item.arrivedNanos();
    Runnable moreTime =
        () -> {
          sinceNanos = System.nanoTime();
          item.stream().answer(Answer.moreTime(delivery.number()));
        };
    for (int i = 0; i < delivery.events().size(); i++) {
      if (i > 0
          && (!inbox.isWanted(item) || System.nanoTime() - sinceNanos > item.answerNanos() / 4)) {
        return Answer.handBack(delivery.number(), i);
      }
      Event event = delivery.events().get(i);
      try {
        handler.handle(new Delivered(logs.apply(delivery.log()), delivery, event, moreTime));
      } catch (Throwable failure) {
        if (failure instanceof Refusal refusal) {
          return Answer.refuse(delivery.number(), i, String.valueOf(refusal.getMessage()));
        }
        LOG.warn(
            "group {}: handler failed for version {} of source {}, attempt {}",
            group,
            event.version(),
            event.source(),
            i == 0 ? delivery.attempt() : 1,
            failure);
        return Answer.refuse(delivery.number(), i, failure.toString());
      } finally {
        boolean unused = Thread.interrupted();
      }
    }
    return Answer.acknowledge(delivery.number());
  }
}
