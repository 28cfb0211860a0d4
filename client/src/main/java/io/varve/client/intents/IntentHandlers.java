package io.varve.client.intents;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.varve.client.AppendResult;
import io.varve.client.ConflictException;
import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.GroupSettings;
import io.varve.client.RetryPolicy;
import io.varve.client.VarveClient;
import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.client.commands.Rejection;
import io.varve.client.groups.Delivered;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.groups.Refusal;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventSerializationException;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.NewerEventException;
import io.varve.sources.Intents;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Decides intents by commands. A command's events and the verdict land in one append, under the
 * command's checks, and once. Thread-safe.
 *
 * <p>An intent is refused without a command if its data cannot be read, if it was erased, or if it
 * builds on one that was not accepted. One whose handler throws, or whose type has none, comes
 * again, and then parks its device: a service that can decide it may be deployed yet.
 */
public final class IntentHandlers implements GroupConsumer.RawHandler {
  private static final RetryPolicy RETRY = RetryPolicy.defaults().withMaxAttempts(20);

  private final EventCodec codec;
  private final Function<VarveClient, Commands> commandsOf;
  private final Map<Class<?>, BiFunction<Object, Intent, Object>> handlers;
  private final Map<VarveClient, Commands> commands = new ConcurrentHashMap<>();

  private IntentHandlers(Builder builder) {
    EventCodec given = builder.codec;
    this.codec = given;
    this.commandsOf =
        builder.commands.orElse(log -> Commands.builder(log).codec(given).retry(RETRY).build());
    this.handlers = Map.copyOf(builder.handlers);
  }

  /** Starts with the classes of the intents and of the events that decisions read; as JSON. */
  public static Builder builder(EventTypes types) {
    return builder(EventCodec.json(types));
  }

  /** The same with a codec. */
  public static Builder builder(EventCodec codec) {
    return new Builder(codec);
  }

  /** The settings of a group that delivers the intents of all clients, and nothing else. */
  public static GroupSettings settings() {
    return GroupSettings.defaults().withFilter(Filter.anyEvent().under(Intents.SOURCES));
  }

  /** A consumer that decides the intents of a group, which it makes if need be. Start it. */
  public GroupConsumer.Builder consumer(VarveClient client, String group) {
    // What has expired had its verdict.
    return GroupConsumer.builder(client, group)
        .createIfMissing(settings())
        .onMissing(delivered -> {})
        .otherwise(this);
  }

  @Override
  public void handle(Delivered delivered) throws JsonProcessingException {
    Event event = delivered.event();
    if (!Intents.areIn(event.source()) || event.isErasureNotice() || event.isMissing()) {
      return;
    }
    Verdicts nameless = new Verdicts(delivered.client(), event, Intents.keyAt(event.position()));
    if (event.isErased()) {
      nameless.refuse("erased");
    } else if (nameless.find(event.id()).isPresent()) {
      // Either its own verdict, and then this does not land; or the device has sent it twice.
      nameless.refuse("repeats an earlier intent");
    } else {
      decide(delivered.client(), Intent.of(delivered.delivery().log(), event));
    }
  }

  private void decide(VarveClient log, Intent intent) {
    Verdicts verdicts = new Verdicts(log, intent.event(), intent.id());
    if (intent.buildsOn().isPresent()
        && intent
            .buildsOn()
            .flatMap(verdicts::find)
            .filter(verdict -> verdict.type().equals(Intents.ACCEPTED))
            .isEmpty()) {
      verdicts.refuse("builds on an intent that was not accepted");
      return;
    }
    Optional<Object> wish;
    try {
      wish = codec.value(intent.event());
    } catch (NewerEventException notYet) {
      throw notYet;
    } catch (EventSerializationException e) {
      verdicts.refuse("its data cannot be read as " + intent.event().type());
      return;
    }
    BiFunction<Object, Intent, Object> handler =
        wish.map(value -> handlers.get(value.getClass()))
            .orElseThrow(
                () -> new Refusal("no handler takes intents of the type " + intent.event().type()));
    CommandResult result =
        commands
            .computeIfAbsent(log, commandsOf)
            .reactingTo(verdicts.reaction())
            .concluding(verdicts::conclude)
            .execute(handler.apply(wish.get(), intent));
    if (result instanceof CommandResult.ConcurrencyViolation violation) {
      throw new ConflictException(new AppendResult.Conflict(violation.failed()));
    }
  }

  /** Builds {@link IntentHandlers}. Not thread-safe. */
  public static final class Builder {
    private final EventCodec codec;
    private final Map<Class<?>, BiFunction<Object, Intent, Object>> handlers = new HashMap<>();
    private Optional<Function<VarveClient, Commands>> commands = Optional.empty();

    private Builder(EventCodec codec) {
      this.codec = Objects.requireNonNull(codec, "codec");
    }

    /**
     * Which command decides the intents of a class. If it returns a {@link Rejection}, the device
     * is told its reason; or its class's simple name, with its fields as details.
     *
     * @param command makes the command of the intent's data and of who asked
     * @throws IllegalArgumentException if the codec does not know the class, or it has a handler
     */
    public <W> Builder on(Class<W> type, BiFunction<? super W, Intent, Object> command) {
      if (codec.types().classOf(codec.types().idOf(type)).isEmpty()) {
        throw new IllegalArgumentException(
            type.getName() + " is not registered in the EventTypes: add it there");
      }
      if (handlers.putIfAbsent(type, (wish, intent) -> command.apply(type.cast(wish), intent))
          != null) {
        throw new IllegalArgumentException(type.getName() + " has two handlers: remove one");
      }
      return this;
    }

    /**
     * How commands are executed in a log. Default: with the codec, and 20 attempts after conflicts.
     */
    public Builder commands(Function<VarveClient, Commands> ofLog) {
      this.commands = Optional.of(ofLog);
      return this;
    }

    /** The handlers. */
    public IntentHandlers build() {
      return new IntentHandlers(this);
    }
  }
}
