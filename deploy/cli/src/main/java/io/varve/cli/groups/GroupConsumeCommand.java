package io.varve.cli.groups;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.cli.text.Counts;
import io.varve.client.GroupStatus;
import io.varve.client.Groups;
import io.varve.client.VarveClient;
import io.varve.client.groups.GroupConsumer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve group consume}: hands a group's events to a program. */
@Command(
    name = "consume",
    sortOptions = false,
    description = {
      "Run a program for each event of a group, with the event as JSON on its standard input.",
      "Exit code 0 acknowledges the event. Any other code refuses it, with the end of"
          + " the program's standard error as the reason."
    },
    footer = {
      "",
      "The program's environment contains VARVE_GROUP, VARVE_LOG, VARVE_DELIVERY,"
          + " VARVE_ATTEMPT and VARVE_REACTION.",
      "",
      "Examples:",
      "  varve group consume mailer -- ./send-mail",
      "  varve group consume mailer --until-idle -- cat"
    })
public final class GroupConsumeCommand extends OneGroupCommand {
  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "PROGRAM",
      description = "After --: the program and its arguments.")
  private List<String> program = new ArrayList<>();

  @Option(
      names = "--until-idle",
      description = "Exit once all events are acknowledged or parked. Default: wait for more.")
  private boolean untilIdle;

  @Option(
      names = "--concurrency",
      paramLabel = "N",
      description = "How many sources are handled at a time, 1 to 1024. Default: 1.")
  private int concurrency = 1;

  private final GlobalOptions globals;

  public GroupConsumeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
    this.globals = globals;
  }

  @Override
  protected void check() {
    if (concurrency < 1 || concurrency > 1_024) {
      throw new UsageException("--concurrency must be 1 to 1024: " + concurrency);
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    Groups groups = groups(client);
    // Fails if the cluster is unreachable; the consumer would retry forever.
    var unused = groups.describe(name());
    try (ProgramHandler handler = new ProgramHandler(program, name(), output.console())) {
      GroupConsumer.Builder builder =
          GroupConsumer.builder(client, name())
              .among(groups)
              .concurrency(concurrency)
              .batchEvents(1)
              .otherwise(handler);
      if (untilIdle) {
        builder.untilIdle().giveUpAfter(globals.deadline());
      }
      try (GroupConsumer consumer = builder.start()) {
        output.console().lifetime().onStop(() -> stop(consumer, handler));
        consumer.done().get();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof RuntimeException failure
            ? failure
            : new IllegalStateException(e);
      }
    }
    if (untilIdle) {
      reportParked(groups.describe(name()), output);
    }
    return ExitCode.DONE;
  }

  private static void stop(GroupConsumer consumer, ProgramHandler handler) {
    consumer.close();
    handler.close();
  }

  private static void reportParked(GroupStatus status, Output output) {
    if (status.parkedSources() > 0) {
      output.remark(
          "the group has "
              + Counts.of(status.parkedSources(), "parked source")
              + (status.stalledLogs().isEmpty()
                  ? ""
                  : " and is STALLED with " + GroupText.waiting(status))
              + ": "
              + GroupText.describeCommand(status.group()));
    }
  }
}
