package io.varve.client.groups;

import io.varve.client.Answer;
import io.varve.client.ClientClosedException;
import io.varve.client.DeadlineExceededException;
import io.varve.client.DeliveryStream;
import io.varve.client.ErasureNotice;
import io.varve.client.Group;
import io.varve.client.GroupNotFoundException;
import io.varve.client.GroupSettings;
import io.varve.client.Groups;
import io.varve.client.OverloadedException;
import io.varve.client.RetryPolicy;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.projections.TypedHandlers;
import io.varve.client.retry.Backoff;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A worker of a consumer group. It takes deliveries, gives their events to handlers on threads of
 * its own, and goes on through lost nodes and changes of leader.
 *
 * <p>A handler that returns has acknowledged its event; one that throws has refused it. Events of
 * one source are handled one after the other, in order. An event can come more than once: react by
 * {@link Delivered#append} or {@link Delivered#execute}, which land once. Thread-safe.
 */
public final class GroupConsumer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupConsumer.class);

  private static final Duration LOOK = Duration.ofMillis(50);
  private static final long WARN_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * Handles events of one class.
   *
   * @param <E> the class
   */
  @FunctionalInterface
  public interface Handler<E> {
    /**
     * Handles an event.
     *
     * @throws Exception to refuse it: it comes again after a pause, and then its source is parked
     */
    void handle(E event, Delivered delivered) throws Exception;
  }

  /** Handles events as the log holds them. */
  @FunctionalInterface
  public interface RawHandler {
    /**
     * Handles an event.
     *
     * @throws Exception as {@link Handler#handle}
     */
    void handle(Delivered delivered) throws Exception;
  }

  private final Groups groups;
  private final String group;
  private final String name;
  private final int batchEvents;
  private final boolean untilIdle;
  private final Optional<Duration> patience;
  private final Consumer<Answer.Receipt> onReceipt;
  private final Inbox inbox;
  private final List<HandlerThread> handlers;
  private final Thread reader;
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  private volatile boolean joined;

  // The reader's own.
  private final Backoff backoff = new Backoff(RetryPolicy.defaults());
  private Optional<GroupSettings> toCreate;
  private long inTouchNanos = System.nanoTime();
  private long warnedNanos = inTouchNanos;
  private long answerNanos;

  /** Until when handlers may go on after the consumer was closed. */
  private OptionalLong drainsUntil = OptionalLong.empty();

  private GroupConsumer(Builder builder, RawHandler handler) {
    VarveClient client = builder.client;
    boolean ofPrefix = builder.groups.isPresent();
    this.groups = builder.groups.orElseGet(client::groups);
    this.group = builder.group;
    this.name = builder.name;
    this.batchEvents = builder.batchEvents;
    this.untilIdle = builder.untilIdle;
    this.patience = builder.patience;
    this.onReceipt = builder.onReceipt;
    this.toCreate = builder.toCreate;
    this.inbox = new Inbox(builder.concurrency);
    this.handlers =
        IntStream.rangeClosed(1, builder.concurrency)
            .mapToObj(
                number ->
                    new HandlerThread(
                        group, number, inbox, ofPrefix ? client::log : log -> client, handler))
            .toList();
    this.reader = new Thread(this::run, "varve-group-" + group);
    reader.setDaemon(true);
  }

  /** Starts building a consumer of a group of the client's log. */
  public static Builder builder(VarveClient client, String group) {
    return new Builder(client, group);
  }

  /** Whether it is in touch with its group now. */
  public boolean isJoined() {
    return joined;
  }

  /**
   * Completes when it has ended; exceptionally if that was for an error that trying again does not
   * cure, such as {@link GroupNotFoundException}. The error is logged too.
   */
  public CompletableFuture<Void> done() {
    return done.copy();
  }

  /**
   * Begins no further event, and leaves the group. Waits for the handlers that run, at most for the
   * group's time to answer, unless it is called by one of them.
   */
  @Override
  public void close() {
    inbox.close();
    if (!handlers.contains(Thread.currentThread()) && !reader.equals(Thread.currentThread())) {
      var unused = done.exceptionally(logged -> null).join();
    }
  }

  private void run() {
    try {
      while (!inbox.isClosed()) {
        attend();
      }
      done.complete(null);
    } catch (ClientClosedException e) {
      done.complete(null);
    } catch (Throwable e) {
      LOG.error("the consumer of the group {} has ended: {}", group, e.toString());
      done.completeExceptionally(e);
    } finally {
      inbox.close();
      handlers.forEach(Thread::interrupt);
    }
  }

  /** Takes part for as long as one call lasts. */
  private void attend() throws InterruptedException {
    try {
      try (DeliveryStream stream = groups.join(group, name, batchEvents)) {
        read(stream);
      } catch (GroupNotFoundException e) {
        create(toCreate.orElseThrow(() -> e));
      } finally {
        joined = false;
        inbox.ended();
      }
    } catch (UnavailableException | OverloadedException | DeadlineExceededException e) {
      long now = System.nanoTime();
      if (patience.isPresent() && now - inTouchNanos > patience.get().toNanos()) {
        throw e;
      }
      if (now - inTouchNanos > WARN_NANOS && now - warnedNanos > WARN_NANOS) {
        warnedNanos = now;
        LOG.warn(
            "the consumer of the group {} is out of touch, and keeps trying: {}",
            group,
            e.getMessage());
      }
      TimeUnit.NANOSECONDS.sleep(backoff.nextNanos(0));
    }
  }

  private void create(GroupSettings settings) {
    boolean unused = groups.create(group, settings);
    toCreate = Optional.empty();
  }

  /** Ends by the exception with which the stream does. */
  private void read(DeliveryStream stream) throws InterruptedException {
    while (true) {
      Optional<DeliveryStream.News> news = stream.poll(LOOK);
      news.flatMap(DeliveryStream.News::joined).ifPresent(definition -> joined(stream, definition));
      inbox.add(stream, news.map(DeliveryStream.News::deliveries).orElse(List.of()));
      news.map(DeliveryStream.News::receipt).ifPresent(this::receive);
      if (untilIdle && news.filter(DeliveryStream.News::idle).isPresent()) {
        inbox.close();
      }
      if (joined) {
        inTouchNanos = System.nanoTime();
      }
      if (inbox.isClosed()) {
        end(stream);
      }
    }
  }

  private void joined(DeliveryStream stream, Group definition) {
    // A group that an operator deletes is not made again.
    toCreate = Optional.empty();
    answerNanos = definition.settings().timeToAnswer().toNanos();
    backoff.reset();
    inbox.joined(stream, definition.settings().timeToAnswer());
    joined = true;
  }

  private void receive(Answer.Receipt receipt) {
    if (!receipt.late().isEmpty()) {
      LOG.warn(
          "group {}: {} answers came too late, and their events come again. Ask for more time, or give the group more",
          group,
          receipt.late().size());
    }
    onReceipt.accept(receipt);
  }

  private void end(DeliveryStream stream) {
    drainsUntil = OptionalLong.of(drainsUntil.orElse(System.nanoTime() + answerNanos));
    if (joined && inbox.isDrained()) {
      stream.leave();
    } else if (System.nanoTime() - drainsUntil.getAsLong() >= 0) {
      stream.close();
    }
  }

  /** Configures a {@link GroupConsumer}. Not thread-safe. */
  public static final class Builder {
    private final VarveClient client;
    private final String group;
    private final List<Consumer<TypedHandlers.Builder<Delivered>>> typed = new ArrayList<>();

    private EventCodec codec = EventCodec.json(EventTypes.none());
    private Optional<Groups> groups = Optional.empty();
    private Optional<RawHandler> onMissing = Optional.empty();
    private Optional<Handler<ErasureNotice>> onErased = Optional.empty();
    private Optional<GroupSettings> toCreate = Optional.empty();
    private Optional<Duration> patience = Optional.empty();
    private Consumer<Answer.Receipt> onReceipt = receipt -> {};
    private String name =
        ManagementFactory.getRuntimeMXBean().getName().replaceFirst("(?<=^.{64}).*", "");
    private int concurrency = 1;
    private int batchEvents = 64;
    private boolean untilIdle;

    private Builder(VarveClient client, String group) {
      this.client = Objects.requireNonNull(client, "client");
      this.group = Objects.requireNonNull(group, "group");
    }

    /** Looks for the group among these, such as {@code client.groups().ofPrefix("tenant-")}. */
    public Builder among(Groups those) {
      this.groups = Optional.of(those);
      return this;
    }

    /** How events become objects. Default: JSON, with no class registered. */
    public Builder codec(EventCodec codec) {
      this.codec = Objects.requireNonNull(codec, "codec");
      return this;
    }

    /** The event types that handlers take; as JSON. */
    public Builder eventTypes(EventTypes types) {
      return codec(EventCodec.json(types));
    }

    /** What handles events of a class. An event of its type that cannot be read is refused. */
    public <E> Builder on(Class<E> type, Handler<? super E> handler) {
      Objects.requireNonNull(handler, "handler");
      typed.add(
          handlers ->
              handlers.on(type, (event, recorded, delivered) -> handler.handle(event, delivered)));
      return this;
    }

    /**
     * What handles every event that has no other handler. Default: those are acknowledged unseen.
     */
    public Builder otherwise(RawHandler handler) {
      Objects.requireNonNull(handler, "handler");
      typed.add(handlers -> handlers.otherwise((event, delivered) -> handler.handle(delivered)));
      return this;
    }

    /** What handles notices of erasures, which reach every group whatever its filter. */
    public Builder onErased(Handler<ErasureNotice> handler) {
      this.onErased = Optional.of(handler);
      return this;
    }

    /**
     * What handles word of events that expired unacknowledged. Default: a warning is logged, and
     * {@link #otherwise} gets it.
     */
    public Builder onMissing(RawHandler handler) {
      this.onMissing = Optional.of(handler);
      return this;
    }

    /** How many sources are handled at a time, each on a thread; 1 to 1,024. Default 1. */
    public Builder concurrency(int sources) {
      this.concurrency = requireRange(sources, 1_024, "concurrency");
      return this;
    }

    /**
     * How many waiting events of one source come in one delivery; 1 to 1,000. They are acknowledged
     * together, so as many can come again after a crash. Default 64.
     */
    public Builder batchEvents(int events) {
      this.batchEvents = requireRange(events, 1_000, "batchEvents");
      return this;
    }

    /**
     * What operators see of this consumer; at most 128 bytes. Default: the process and its host.
     */
    public Builder name(String consumer) {
      this.name = Objects.requireNonNull(consumer, "consumer");
      return this;
    }

    /**
     * Makes the group, from the first event, if it does not exist at the start. Needs the right
     * {@code groups} then.
     */
    public Builder createIfMissing(GroupSettings settings) {
      this.toCreate = Optional.of(settings);
      return this;
    }

    /** Ends once all events are acknowledged or parked. Default: it waits for more. */
    public Builder untilIdle() {
      this.untilIdle = true;
      return this;
    }

    /** Ends with an error after it has been out of touch for so long. Default: it keeps trying. */
    public Builder giveUpAfter(Duration outOfTouch) {
      this.patience = Optional.of(outOfTouch);
      return this;
    }

    /**
     * Is told which answers were confirmed, and which came too late. Must be quick and not throw.
     */
    public Builder onReceipt(Consumer<Answer.Receipt> listener) {
      this.onReceipt = Objects.requireNonNull(listener, "listener");
      return this;
    }

    /**
     * Starts it, without waiting for the cluster. Its threads are daemons: to keep a program
     * running, wait for {@link GroupConsumer#done()}.
     *
     * @throws IllegalArgumentException if there is no handler, a class has two, or the codec does
     *     not know it
     */
    public GroupConsumer start() {
      if (typed.isEmpty() && onErased.isEmpty()) {
        throw new IllegalArgumentException(
            "a consumer without a handler would acknowledge all events unseen");
      }
      TypedHandlers.Builder<Delivered> handlers = TypedHandlers.builder(codec);
      typed.forEach(one -> one.accept(handlers));
      GroupConsumer consumer =
          new GroupConsumer(this, new Handlers(handlers.build(), onMissing, onErased));
      consumer.handlers.forEach(Thread::start);
      consumer.reader.start();
      return consumer;
    }

    private static int requireRange(int value, int most, String name) {
      if (value < 1 || value > most) {
        throw new IllegalArgumentException(name + " must be 1 to " + most + ": " + value);
      }
      return value;
    }
  }
}
