package io.varve.client.intents;

import io.varve.client.AppendResult;
import io.varve.client.Bytes;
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
import io.varve.client.internal.commands.ReactingCommand;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventSerializationException;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.NewerEventException;
import io.varve.sources.Intents;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Decides intents by executing commands. A command's events and the verdict commit once, in one
 * append, under the command's conditions. Thread-safe.
 *
 * <p>An intent is refused without running a command if it cannot be decoded, was erased, or builds
 * on one that was not accepted. If its handler throws or is missing, it is redelivered and finally
 * its device's source is parked, because a later deployment may be able to decide it.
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

  /** Returns a JSON builder for these classes: the intents, and the events that decisions read. */
  public static Builder builder(EventTypes types) {
    return builder(EventCodec.json(types));
  }

  /** Returns a builder that uses a custom codec. */
  public static Builder builder(EventCodec codec) {
    return new Builder(codec);
  }

  /** The settings of a group that delivers the intents of all clients, and nothing else. */
  public static GroupSettings settings() {
    return GroupSettings.defaults().withFilter(Filter.anyEvent().under(Intents.SOURCES));
  }

  /**
   * Returns a builder for a consumer that decides the group's intents and creates the group if
   * necessary.
   */
  public GroupConsumer.Builder consumer(VarveClient client, String group) {
    // An intent expires only after its verdict, so gaps can be ignored.
    return GroupConsumer.builder(client, group)
        .createIfMissing(settings())
        .onMissing(delivered -> {})
        .otherwise(this);
  }

  @Override
  public void handle(Delivered delivered) {
    Event event = delivered.event();
    if (!Intents.areIn(event.source()) || event.isErasureNotice() || event.isMissing()) {
      return;
    }
    Verdicts nameless = new Verdicts(delivered.client(), event, Intents.keyAt(event.position()));
    if (event.isErased()) {
      nameless.refuse("erased");
    } else if (nameless.find(event.id()).isPresent()) {
      // Either this is a redelivery and the refusal is deduplicated, or the device reused the id.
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
    Optional<Object> request;
    try {
      request = decode(intent.event());
    } catch (NewerEventException notYet) {
      throw notYet;
    } catch (EventSerializationException e) {
      verdicts.refuse("its data cannot be read as " + intent.event().type());
      return;
    }
    BiFunction<Object, Intent, Object> handler =
        request
            .map(value -> handlers.get(value.getClass()))
            .orElseThrow(
                () -> new Refusal("no handler takes intents of the type " + intent.event().type()));
    Object command = handler.apply(request.get(), intent);
    CommandResult result =
        commands
            .computeIfAbsent(log, commandsOf)
            .execute(new ReactingCommand(command, verdicts.reaction(), Optional.of(verdicts)));
    if (result instanceof CommandResult.ConcurrencyViolation violation) {
      throw new ConflictException(new AppendResult.Conflict(violation.failed()));
    }
  }

  /** Reads a missing payload as {@code {}}, unless the codec has its own meaning for it. */
  private Optional<Object> decode(Event event) {
    try {
      return codec.value(event);
    } catch (EventSerializationException unreadable) {
      if (!event.data().isEmpty()) {
        throw unreadable;
      }
      Optional<Object> value = codec.value(withEmptyObject(event));
      // The type requires data: a handler would fail on the null, and park the device.
      if (value.filter(IntentHandlers::hasNullComponent).isPresent()) {
        throw unreadable;
      }
      return value;
    }
  }

  private static boolean hasNullComponent(Object value) {
    if (value instanceof Record) {
      for (RecordComponent component : value.getClass().getRecordComponents()) {
        Method accessor = component.getAccessor();
        try {
          if (accessor.trySetAccessible() && accessor.invoke(value) == null) {
            return true;
          }
        } catch (ReflectiveOperationException e) {
          throw new IllegalStateException("cannot read " + accessor, e);
        }
      }
    }
    return false;
  }

  private static Event withEmptyObject(Event e) {
    return new Event(
        e.position(),
        e.source(),
        e.version(),
        e.type(),
        e.sourceType(),
        e.streamType(),
        e.streamId(),
        e.tags(),
        e.key(),
        e.tombstone(),
        Bytes.utf8("{}"),
        e.contentType(),
        e.metadata(),
        e.occurred(),
        e.recorded(),
        e.id(),
        e.clientId(),
        e.bufferId(),
        e.clientSequence());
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
     * Registers the command that decides intents of a class. After a {@link Rejection}, the device
     * receives its reason, or else its simple class name with its fields as details.
     *
     * @param command creates the command from the intent's data and its {@link Intent}
     * @throws IllegalArgumentException if the class is unknown to the codec or already has a
     *     handler
     */
    public <W> Builder on(Class<W> type, BiFunction<? super W, Intent, Object> command) {
      if (codec.types().classOf(codec.types().idOf(type)).isEmpty()) {
        throw new IllegalArgumentException(
            type.getName() + " is not registered in the EventTypes: add it there");
      }
      if (handlers.putIfAbsent(type, (request, intent) -> command.apply(type.cast(request), intent))
          != null) {
        throw new IllegalArgumentException(type.getName() + " has two handlers: remove one");
      }
      return this;
    }

    /**
     * Supplies the {@link Commands} for each log. Default: this codec, and up to 20 attempts on
     * conflicts.
     */
    public Builder commands(Function<VarveClient, Commands> ofLog) {
      this.commands = Optional.of(ofLog);
      return this;
    }

    /** Builds the handlers. */
    public IntentHandlers build() {
      return new IntentHandlers(this);
    }
  }
}
