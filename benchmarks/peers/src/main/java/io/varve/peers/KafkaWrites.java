package io.varve.peers;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Writes to one partition, which every node holds and flushes before the write is answered. */
final class KafkaWrites implements Workload {
  private static final String TOPIC = "load";
  private static final int START_LIMIT_SECONDS = 60;

  private final Producer<byte[], byte[]> producer;
  private final byte[] value;

  KafkaWrites(List<String> addresses, byte[] value)
      throws ExecutionException, InterruptedException, TimeoutException {
    this.value = value;
    createTopic(addresses);
    Map<String, Object> settings =
        Map.ofEntries(
            Map.entry("bootstrap.servers", addresses),
            Map.entry("acks", "all"),
            Map.entry("linger.ms", 5),
            // The producer must not forget the partition between runs. A slot sends on the
            // producer's
            // own thread, which would then wait for metadata that only it can fetch.
            Map.entry("metadata.max.idle.ms", Duration.ofDays(1).toMillis()),
            Map.entry("metadata.recovery.strategy", "none"));
    producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    // The partition's leader refuses writes until it has learned of the new topic.
    producer.send(new ProducerRecord<>(TOPIC, value)).get(START_LIMIT_SECONDS, SECONDS);
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // The callback gets the failure.
  public void start(int slot, Consumer<@Nullable Throwable> done) {
    producer.send(
        new ProducerRecord<>(TOPIC, 0, null, value), (written, failure) -> done.accept(failure));
  }

  private static void createTopic(List<String> addresses)
      throws ExecutionException, InterruptedException {
    try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", addresses))) {
      // A node listens before it has joined.
      for (int waits = 0;
          admin.describeCluster().nodes().get().size() < addresses.size();
          waits++) {
        if (waits == START_LIMIT_SECONDS) {
          throw new IllegalStateException("not every node has joined Kafka's cluster");
        }
        SECONDS.sleep(1);
      }
      NewTopic topic =
          new NewTopic(TOPIC, 1, (short) addresses.size())
              .configs(Map.of("min.insync.replicas", "2", "flush.messages", "1"));
      admin.createTopics(List.of(topic)).all().get();
    }
  }
}
