package io.varve.connect;

import io.varve.client.LogDescription;
import io.varve.client.LogWatch;
import io.varve.client.VarveClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a task's logs, and reads those that have new events. Idle logs use neither a thread nor a
 * subscription. Each cluster has its own threads, so that its outage does not delay the others.
 */
final class LogReaders implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogReaders.class);
  private static final int THREADS_PER_CLUSTER = 8;

  private final SourceConfig config;
  private final OffsetStorageReader offsets;
  private final Map<String, LogOffset> polled;
  private final ReadAhead readAhead;
  private final VarveClient client;
  private final ExactCopies copies;
  private final List<ExecutorService> pools = new ArrayList<>();

  /** Keeps the logs that have left too: if one returns, its stored offset may be outdated. */
  private final Map<String, LogReader> readers = new ConcurrentHashMap<>();

  /**
   * The logs by their names with one separator: Kafka's topics must differ in more than '.' and
   * '_'.
   */
  private final Map<String, String> byTopicName = new ConcurrentHashMap<>();

  /**
   * @param polled by log, the offsets that are newer than the stored ones
   */
  LogReaders(
      SourceConfig config,
      OffsetStorageReader offsets,
      Map<String, LogOffset> polled,
      ReadAhead readAhead) {
    this.polled = polled;
    this.config = config;
    this.offsets = offsets;
    this.readAhead = readAhead;
    client = config.newClient();
    copies = new ExactCopies(client, config, offsets);
  }

  /** Starts to read, in the background. With a prefix, reads only the assigned logs. */
  void start(Predicate<String> isAssigned) {
    if (config.log().isPresent()) {
      addReaders(List.of(config.log().get()));
      readers.get(config.log().get()).start(newPool());
      return;
    }
    ExecutorService watches = Executors.newCachedThreadPool(this::newThread);
    pools.add(watches);
    for (VarveClient cluster : client.clusters()) {
      ThreadPoolExecutor pool = newPool();
      watches.execute(() -> watch(cluster, isAssigned, pool));
    }
  }

  private void watch(VarveClient cluster, Predicate<String> isAssigned, ThreadPoolExecutor pool) {
    try (LogWatch watch = cluster.logs().watch(config.logPrefix().orElseThrow())) {
      while (true) {
        LogWatch.Changes changes = watch.next();
        changes.moved().forEach(log -> checkTopic(log.name(), isAssigned));
        List<LogDescription> changed =
            changes.moved().stream().filter(log -> isAssigned.test(log.name())).toList();
        addReaders(changed.stream().map(LogDescription::name).toList());
        changed.forEach(log -> readers.get(log.name()).report(log, pool));
        changes.dropped().stream()
            .filter(isAssigned)
            .forEach(name ->
                LOG.warn(
                    "The log {} was dropped, or is no longer accessible. Its records stay in Kafka",
                    name));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** With automatic topic creation, the worker would wait for ever for the second topic. */
  private void checkTopic(String log, Predicate<String> isAssigned) {
    String other = byTopicName.computeIfAbsent(log.replace('.', '_'), topic -> log);
    if (!other.equals(log)
        && isAssigned.test(log)
        && config.getString(Settings.TOPIC).contains(Settings.LOG_PLACEHOLDER)) {
      throw new ConnectException(
          "Kafka cannot have topics for both logs %s and %s, whose names differ only in '.' and '_'. Set %s to one topic for all logs."
              .formatted(other, log, Settings.TOPIC));
    }
  }

  private void addReaders(List<String> logs) {
    List<Map<String, String>> unknown =
        logs.stream().filter(log -> !readers.containsKey(log)).map(LogOffset::partitionOf).toList();
    if (unknown.isEmpty()) {
      return;
    }
    Map<Map<String, String>, Map<String, Object>> stored = offsets.offsets(unknown);
    for (Map<String, String> partition : unknown) {
      LogOffset offset = LogOffset.parse(partition, stored.get(partition));
      offset = polled.getOrDefault(offset.log(), offset);
      readers.putIfAbsent(offset.log(), new LogReader(client, config, offset, readAhead, copies));
    }
  }

  private ThreadPoolExecutor newPool() {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            THREADS_PER_CLUSTER,
            THREADS_PER_CLUSTER,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            this::newThread,
            new ThreadPoolExecutor.DiscardPolicy());
    pools.add(pool);
    return pool;
  }

  /** Whatever a thread throws fails the task. */
  private Thread newThread(Runnable work) {
    Thread thread = new Thread(work, "varve-connect-" + config.connectSetting(Settings.NAME));
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler((_, cause) -> readAhead.fail(cause));
    return thread;
  }

  @Override
  public void close() {
    pools.forEach(ExecutorService::shutdownNow);
    client.close();
  }
}
