package io.varve.cli.groups;

import io.varve.cli.command.Console;
import io.varve.cli.command.DurationFlags;
import io.varve.cli.command.EventSelection;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStart;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve group create}: makes a consumer group. */
@Command(
    name = "create",
    sortOptions = false,
    description = "Create a consumer group. Does nothing if it exists with the same settings.",
    footer = {
      "",
      "Examples:",
      "  varve group create mailer --filter '{\"anyOf\":[{\"types\":[\"OrderPlaced\"]}]}'",
      "  varve group create billing --log-prefix tenant- --from head --attempts 5"
    })
public final class GroupCreateCommand extends OneGroupCommand {
  @Mixin private EventSelection selection = new EventSelection();

  @Option(
      names = "--from",
      paramLabel = GroupStartParser.LABEL,
      description = "Where the group starts. Default: first.")
  private String from = "first";

  @Option(
      names = "--attempts",
      paramLabel = "N",
      description =
          "Park (dead-letter) a source after this many failures of one event. Default: 10.")
  private int attempts = GroupSettings.defaults().attempts();

  @Option(
      names = "--time-to-answer",
      paramLabel = "TIME",
      description = "Acknowledgement timeout, such as 500ms or 2m. Default: 30s.")
  private @Nullable String timeToAnswer;

  @Option(
      names = "--backoff",
      paramLabel = "TIME",
      description = "Delay before the first retry; doubles with each failure. Default: 1s.")
  private @Nullable String backoff;

  @Option(
      names = "--max-backoff",
      paramLabel = "TIME",
      description = "Maximum delay between retries. Default: 1m, or --backoff if that is longer.")
  private @Nullable String maxBackoff;

  @Option(
      names = "--max-behind",
      paramLabel = "N",
      description =
          "Maximum number of sources per log that are in delivery, backing off or parked."
              + " Default: 4096.")
  private int maxBehind = GroupSettings.defaults().maxBehind();

  @Option(
      names = "--update",
      description =
          "If the group exists, replace its settings; omitted ones revert to their"
              + " defaults. The filter must be unchanged.")
  private boolean update;

  public GroupCreateCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    selection.check();
    if (attempts < 1 || maxBehind < 1) {
      throw new UsageException(
          (attempts < 1 ? "--attempts" : "--max-behind")
              + " must be 1 or more: "
              + Math.min(attempts, maxBehind));
    }
    GroupStartParser.parse("--from", from);
    settings();
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    GroupStart start = GroupStartParser.parse("--from", from);
    boolean created =
        update
            ? groups(client).createOrUpdate(name(), settings(), start)
            : groups(client).create(name(), settings(), start);
    String outcome = created ? "created" : update ? "updated" : "exists";
    return told(output, outcome, out -> {}, outcome);
  }

  private GroupSettings settings() {
    GroupSettings defaults = GroupSettings.defaults();
    Duration first = span("--backoff", backoff, defaults.backoff());
    return new GroupSettings(
        selection
            .filter()
            .or(
                () ->
                    selection
                        .source()
                        .map(source -> Filter.anyOf(FilterItem.builder().source(source).build()))),
        span("--time-to-answer", timeToAnswer, defaults.timeToAnswer()),
        attempts,
        first,
        span("--max-backoff", maxBackoff, Collections.max(List.of(first, defaults.maxBackoff()))),
        maxBehind);
  }

  private static Duration span(String flag, @Nullable String text, Duration otherwise) {
    if (text == null) {
      return otherwise;
    }
    return text.matches("[0-9]{1,9}ms")
        ? Duration.ofMillis(Long.parseLong(text.replace("ms", "")))
        : DurationFlags.parse(text)
            .orElseThrow(
                () -> new UsageException(flag + " must be like 500ms, 30s, 5m or 1h: " + text));
  }
}
