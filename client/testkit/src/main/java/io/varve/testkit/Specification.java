package io.varve.testkit;

import io.varve.client.AppendRequest;
import io.varve.client.Index;
import io.varve.client.NewEvent;
import io.varve.client.RetryPolicy;
import io.varve.client.Share;
import io.varve.client.VarveClient;
import io.varve.client.commands.Command;
import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.client.commands.EventForEventSourceId;
import io.varve.client.serialization.EventCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Tests commands in given-when-then style: given a history, when a command runs, then it appends
 * certain events, conflicts or is rejected.
 *
 * <pre>{@code
 * specification
 *     .given(new AccountOpened(account), new MoneyDeposited(account, 100))
 *     .when(new WithdrawMoney(account, 40))
 *     .thenEvents(new MoneyWithdrawn(account, 40));
 * }</pre>
 *
 * <p>Nothing is mocked: events are appended to an {@link EmbeddedVarve}, and {@link Commands}
 * executes the command. {@link Given#meanwhile} injects concurrent writes between the command's
 * decision and its append.
 *
 * <p>The history may contain:
 *
 * <ul>
 *   <li>an event object, which is appended without labels to the source in its only {@code
 *       EventSourceId} component;
 *   <li>an {@link io.varve.client.commands.Effect} or an {@link EventForEventSourceId}, to choose
 *       the source explicitly;
 *   <li>a {@link Command}, which is executed, so that its events carry its labels. Scopes match
 *       labels, so use commands for events that a scope must see;
 *   <li>a {@link NewEvent} or a {@link Share}, which is appended unchanged;
 *   <li>an {@link Index}, which is created and built;
 *   <li>{@link #timePasses}.
 * </ul>
 *
 * <p>A specification injected by {@link VarveTest} has its own empty log. Not thread-safe.
 */
public final class Specification {

  private final VarveClient client;
  private final Optional<EventCodec> codec;

  private final Optional<EmbeddedVarve> node;
  private final List<Object> collaborators;

  record TimePasses(Duration time) {}

  private Specification(
      VarveClient client,
      Optional<EventCodec> codec,
      Optional<EmbeddedVarve> node,
      List<Object> collaborators) {
    this.collaborators = collaborators;
    this.client = client;
    this.codec = codec;
    this.node = node;
  }

  /** Creates a specification on the default log of its own node, on which time can pass. */
  public static Specification on(EmbeddedVarve node) {
    return new Specification(node.client(), Optional.empty(), Optional.of(node), List.of());
  }

  /**
   * Says that time passes, and due timers fire: in the history, in {@link Given#meanwhile}, or
   * instead of the command. It {@linkplain EmbeddedVarve#advanceClock advances a node's clock}, so
   * the test must also take an {@link EmbeddedVarve} parameter, or use {@link #on}.
   */
  public static Object timePasses(Duration time) {
    return new TimePasses(time);
  }

  /**
   * Creates a specification on a client's log, which must have no other writers. Events are JSON.
   * Their {@code @EventType} classes are discovered from the given and expected events and the
   * declared return types of {@code handle()}.
   */
  public static Specification with(VarveClient client) {
    return new Specification(
        Objects.requireNonNull(client, "client"), Optional.empty(), Optional.empty(), List.of());
  }

  /**
   * Returns a copy that uses the application's codec. It is needed for upcasters, other formats,
   * classes without {@code @EventType}, and classes that a command reads or appends, but that are
   * neither given nor in an aggregate that it loads.
   */
  public Specification codec(EventCodec codec) {
    return new Specification(client, Optional.of(codec), node, collaborators);
  }

  /**
   * Returns a copy that supplies these objects to the commands' {@code handle()}, by their types.
   */
  public Specification collaborators(Object... objects) {
    return new Specification(client, codec, node, List.of(objects));
  }

  /**
   * Sets the history, which may be empty.
   *
   * @param happened events and commands in order, as described above
   */
  public Given given(Object... happened) {
    return new Given(List.of(happened), List.of());
  }

  /** The history before the command, and any concurrent writes. */
  public final class Given {
    private final List<Object> before;
    private final List<Object> meanwhile;

    private Given(List<Object> before, List<Object> meanwhile) {
      this.before = before;
      this.meanwhile = meanwhile;
    }

    /**
     * Adds writes that occur after the command has decided and before it appends, to test its
     * concurrency check. The test fails if the command attempts no append.
     *
     * @param happens events and commands, as for {@link Specification#given}
     */
    public Given meanwhile(Object... happens) {
      List<Object> all = new ArrayList<>(meanwhile);
      all.addAll(List.of(happens));
      return new Given(before, List.copyOf(all));
    }

    /**
     * Applies the history, and executes the command or lets {@linkplain #timePasses time pass}.
     *
     * @throws AssertionError if the history cannot be appended
     */
    public Outcome when(Object command) {
      Objects.requireNonNull(command, "command");
      EventClasses types = EventClasses.of(codec).with(before).with(meanwhile).withCommand(command);
      GivenHistory history = new GivenHistory(client, types.codec(), node, collaborators);
      before.forEach(given -> history.happens("given", given));
      if (command instanceof TimePasses && meanwhile.isEmpty()) {
        long head = client.head().position();
        history.happens("when", command);
        long last = client.head().position();
        CommandResult fired =
            new CommandResult.Appended(
                List.of(),
                Optional.empty(),
                last > head ? head + 1 : 0,
                last > head ? last : 0,
                Map.of(),
                Optional.empty(),
                false);
        return new Outcome(
            command,
            client,
            types,
            Optional.of(fired),
            Optional.empty(),
            AppendRequest.builder().build());
      }

      Interleaving interleaving =
          new Interleaving(
              client, () -> meanwhile.forEach(given -> history.happens("meanwhile", given)));
      Commands commands =
          Commands.builder(interleaving.client())
              .codec(types.codec())
              .collaborators(collaborators.toArray())
              .retry(RetryPolicy.none())
              .build();
      Optional<CommandResult> result = Optional.empty();
      Optional<Throwable> failure = Optional.empty();
      try {
        result = Optional.of(commands.execute(command));
      } catch (AssertionError e) {
        throw e; // from the concurrent writes
      } catch (RuntimeException e) {
        failure = Optional.of(e);
      }
      if (!meanwhile.isEmpty() && !interleaving.happened()) {
        throw new AssertionError(
            "the meanwhile steps did not run, because "
                + command
                + " appended nothing: "
                + (result.isPresent() ? result.get() : failure.orElseThrow()));
      }
      return new Outcome(command, client, types, result, failure, interleaving.last());
    }
  }
}
