package io.varve.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The loads of {@code benchmarks/commands}. Answers each line "LOAD COUNT CALLERS SEED" of standard
 * input with a rate per second, as JSON. Equal requests choose the same sources in every store.
 */
final class CommandDriver {
  static final int THREADS = 32;

  private static final int FILL_BATCH = 1_000;
  static final int EVENTS_PER_SOURCE = Integer.getInteger("varve.benchmark.events", 50);
  static final int HOT_SOURCES = 100;
  private static final int BUSY_SOURCES = 5_000;
  private static final int LOADS_PER_CLOCK_CHECK = 1_000;

  /** Outlives the runs, because Linux lists context switches only for live threads. */
  private static final Executor POOL = Executors.newFixedThreadPool(THREADS);

  record Row(String source, int version, String tag) {}

  /** A store under test. {@code thread} is the caller's number, below {@link #THREADS}. */
  interface Store {
    /** Bulk-loads one event per row. May return before they are stored. */
    void fill(List<Row> rows) throws Exception;

    /** Waits until all rows are stored and indexed. */
    void finishFill() throws Exception;

    /** Reads a source's events in order, and returns their number. */
    int loadSource(int thread, String source) throws Exception;

    /** Reads the events with a tag in order, and returns their number. */
    int loadTag(int thread, String tag) throws Exception;

    /** Loads a source and appends an event at its version. Returns false after a conflict. */
    boolean loadAndAppend(int thread, String source, String tag) throws Exception;

    /** Like {@link #loadAndAppend}, with the client's cache of states if it has one. */
    default boolean decideOnCachedState(int thread, String source, String tag) throws Exception {
      return loadAndAppend(thread, source, tag);
    }

    /** Like {@link #loadSource}, with the promise of a primary: it may have been deposed. */
    default int loadSourceLocally(int thread, String source) throws Exception {
      return loadSource(thread, source);
    }

    /** Creates a source that no load reads, and erases it. */
    default void eraseUnrelatedSource() {
      throw new UnsupportedOperationException();
    }

    default void expireFirstEvent(String source) {
      throw new UnsupportedOperationException();
    }

    /** Runs a load that only this store has, and returns its rate. */
    default double measureOther(String load, int count) throws Exception {
      throw new IllegalArgumentException("unknown load: " + load);
    }
  }

  interface Operation {
    void run(int thread, int key) throws Exception;
  }

  private final Store store;
  private final int sources;
  private final int hot;
  private final int busy;
  private final Random random = new Random();
  private int nextSource;

  CommandDriver(Store store, int sources) {
    this.store = store;
    this.sources = sources;
    this.hot = Math.min(HOT_SOURCES, sources);
    this.busy = Math.min(BUSY_SOURCES, sources);
  }

  void serve() throws Exception {
    Driver.haltOnUncaughtException();
    Scanner in = new Scanner(System.in, UTF_8);
    while (in.hasNext()) {
      String load = in.next();
      int count = in.nextInt();
      int callers = in.nextInt();
      random.setSeed(in.nextLong());
      System.out.println("{\"per_s\":" + measure(load, count, callers) + "}");
    }
    System.exit(0);
  }

  private double measure(String load, int count, int callers) throws Exception {
    return switch (load) {
      case "fill" -> fill(count);
      case "each" -> load(callers, IntStream.range(0, sources));
      case "next" -> loadNext(callers, count);
      case "hot" -> load(callers, random.ints(count, 0, hot));
      case "any" -> load(callers, random.ints(count, 0, sources));
      case "tags" ->
          run(
              callers,
              skewed(count),
              (thread, key) -> requireHistory(store.loadTag(thread, tag(key))));
      case "append" -> run(callers, skewed(count), this::appendWithRetries);
      case "any_append" -> run(callers, random.ints(count, 0, sources), this::appendWithRetries);
      case "command" ->
          run(
              callers,
              skewed(count),
              (thread, key) -> retry(store::decideOnCachedState, thread, key));
      case "local" ->
          run(
              callers,
              random.ints(count, 0, hot),
              (thread, key) -> requireHistory(store.loadSourceLocally(thread, source(key))));
      case "erasure" -> loadBusyAfter(store::eraseUnrelatedSource, callers, count);
      case "no_erasure" -> loadBusyAfter(() -> {}, callers, count);
      // The hot sources with even keys get an expired event.
      case "expire" -> run(callers, IntStream.range(0, hot / 2).map(i -> 2 * i), this::expire);
      case "expired" -> load(callers, random.ints(count, 0, hot / 2).map(i -> 2 * i));
      case "unexpired" -> load(callers, random.ints(count, 0, hot / 2).map(i -> 2 * i + 1));
      default -> store.measureOther(load, count);
    };
  }

  private double load(int callers, IntStream keys) throws InterruptedException {
    return run(
        callers, keys, (thread, key) -> requireHistory(store.loadSource(thread, source(key))));
  }

  private double loadNext(int callers, int count) throws InterruptedException {
    int first = nextSource;
    nextSource += count;
    return load(callers, IntStream.range(first, nextSource).map(key -> key % sources));
  }

  /** Measures one period of a recurring action. */
  private double loadBusyAfter(Runnable action, int callers, int millis)
      throws InterruptedException {
    // This turn must not pay for what the previous one evicted.
    load(callers, IntStream.range(0, busy));
    long began = System.nanoTime();
    action.run();
    long loads = 0;
    do {
      load(callers, random.ints(LOADS_PER_CLOCK_CHECK, 0, busy));
      loads += LOADS_PER_CLOCK_CHECK;
    } while (System.nanoTime() - began < TimeUnit.MILLISECONDS.toNanos(millis));
    return perSecond(loads, began);
  }

  /** Also appends an event, so that the source keeps its length. */
  private void expire(int thread, int key) throws Exception {
    appendWithRetries(thread, key);
    store.expireFirstEvent(source(key));
  }

  /**
   * Each pass gives every source and every tag one event, paired and ordered at random. Then adds
   * the events that {@code commands} commands would have appended.
   */
  private double fill(int commands) throws Exception {
    long began = System.nanoTime();
    int[] versions = new int[sources];
    List<Integer> order =
        IntStream.range(0, sources).boxed().collect(Collectors.toCollection(ArrayList::new));
    List<Integer> tags = new ArrayList<>(order);
    for (int pass = 0; pass < EVENTS_PER_SOURCE; pass++) {
      Collections.shuffle(order, random);
      Collections.shuffle(tags, random);
      fill(order, tags, versions);
    }
    fill(
        skewed(commands).boxed().toList(),
        random.ints(commands, 0, sources).boxed().toList(),
        versions);
    store.finishFill();
    return perSecond((long) sources * EVENTS_PER_SOURCE + commands, began);
  }

  private void fill(List<Integer> keys, List<Integer> tags, int[] versions) throws Exception {
    for (int from = 0; from < keys.size(); from += FILL_BATCH) {
      List<Row> rows = new ArrayList<>();
      for (int i = from; i < Math.min(from + FILL_BATCH, keys.size()); i++) {
        int key = keys.get(i);
        rows.add(new Row(source(key), ++versions[key], tag(tags.get(i))));
      }
      store.fill(rows);
    }
  }

  /** Nine in ten keys are busy ones; the tenth is any key. */
  private IntStream skewed(int count) {
    return IntStream.range(0, count).map(i -> random.nextInt(i % 10 < 9 ? busy : sources));
  }

  private void appendWithRetries(int thread, int key) throws Exception {
    retry(store::loadAndAppend, thread, key);
  }

  private interface Attempt {
    boolean appends(int thread, String source, String tag) throws Exception;
  }

  /** Every command adds exactly one event, so that the stores grow alike. */
  private void retry(Attempt attempt, int thread, int key) throws Exception {
    String tag = tag(random.nextInt(sources));
    boolean appended;
    do {
      appended = attempt.appends(thread, source(key), tag);
    } while (!appended);
  }

  static double run(int callers, IntStream chosen, Operation operation)
      throws InterruptedException {
    int[] keys = chosen.toArray();
    AtomicInteger next = new AtomicInteger();
    CountDownLatch done = new CountDownLatch(callers);
    long began = System.nanoTime();
    for (int i = 0; i < callers; i++) {
      int thread = i;
      POOL.execute(() -> {
        work(thread, keys, next, operation);
        done.countDown();
      });
    }
    done.await();
    return perSecond(keys.length, began);
  }

  private static void work(int thread, int[] keys, AtomicInteger next, Operation operation) {
    for (int i = next.getAndIncrement(); i < keys.length; i = next.getAndIncrement()) {
      try {
        operation.run(thread, keys[i]);
      } catch (Exception e) {
        throw new IllegalStateException("the operation on key " + keys[i] + " failed", e);
      }
    }
  }

  static double perSecond(long count, long beganNanos) {
    return count * 1e9 / (System.nanoTime() - beganNanos);
  }

  static void requireHistory(int events) {
    if (events < EVENTS_PER_SOURCE) {
      throw new IllegalStateException("loaded only " + events + " events");
    }
  }

  private static String source(int key) {
    return "account-" + key;
  }

  private static String tag(int key) {
    return "card:" + key;
  }
}
