package io.varve.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Event;
import io.varve.client.SubscribeOptions;
import io.varve.client.SubscriptionItem;
import io.varve.client.SubscriptionStream;
import io.varve.client.VarveClient;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The plainest copy of a log into Kafka: a subscription that feeds a transactional producer, with
 * neither headers nor offsets. Answers each line of standard input, a new topic's name, with the
 * events per second after the first commit.
 */
public final class VarveToKafka {
  private static final int EVENTS_PER_TRANSACTION = 10_000;

  private VarveToKafka() {}

  /** Arguments: the nodes' addresses, the broker's address, and the log. */
  public static void main(String[] args) throws Exception {
    Driver.haltOnUncaughtException();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    try (VarveClient log = VarveClient.builder().target(args[0]).log(args[2]).build();
        Admin admin = Admin.create(Map.of("bootstrap.servers", args[1]));
        KafkaProducer<String, byte[]> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", args[1], "transactional.id", "plain"),
                new StringSerializer(),
                new ByteArraySerializer())) {
      producer.initTransactions();
      for (String topic = input.readLine(); topic != null; topic = input.readLine()) {
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        System.out.println("rate " + copy(log, producer, topic));
      }
    }
  }

  private static double copy(
      VarveClient log, KafkaProducer<String, byte[]> producer, String topic) {
    long head = log.head().position();
    long began = 0;
    producer.beginTransaction();
    try (SubscriptionStream items = log.follow(SubscribeOptions.wholeLog())) {
      for (SubscriptionItem item : items) {
        if (item instanceof Event event) {
          // The commit reports failures.
          var _ =
              producer.send(
                  new ProducerRecord<>(topic, event.source(), event.data().toByteArray()));
          if (event.position() == head) {
            break;
          }
          if (event.position() % EVENTS_PER_TRANSACTION == 0) {
            producer.commitTransaction();
            producer.beginTransaction();
            began = began == 0 ? System.nanoTime() : began;
          }
        }
      }
    }
    producer.commitTransaction();
    return (head - EVENTS_PER_TRANSACTION) * 1e9 / (System.nanoTime() - began);
  }
}
