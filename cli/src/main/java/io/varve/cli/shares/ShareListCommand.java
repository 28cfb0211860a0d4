package io.varve.cli.shares;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.ListSharesOptions;
import io.varve.client.Paged;
import io.varve.client.Share;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.ShareJson;
import io.varve.client.internal.text.Printable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve share list}: current shares. */
@Command(
    name = "list",
    sortOptions = false,
    description = "List shares: holder, prefix and access.",
    footer = {"", "Examples:", "  varve share list --user alice"})
public final class ShareListCommand extends EventsCommand {
  @Mixin private final HolderOptions holder = new HolderOptions();

  @Option(
      names = "--prefix",
      paramLabel = "P",
      description = "Only shares whose prefix begins with this.")
  private String prefix = "";

  public ShareListCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    var _ = holder.optional();
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    ListSharesOptions options =
        holder.optional().map(ListSharesOptions::of).orElse(ListSharesOptions.all());
    try (Paged<Share> shares = client.listShares(options.under(prefix))) {
      shares.stream()
          .takeWhile(any -> !output.abandoned())
          .forEach(share ->
              output.result(
                  out -> ShareJson.writeFields(out, share),
                  Printable.line(
                      String.join(
                          "  ",
                          HolderOptions.describe(share.holder()),
                          share.prefix(),
                          ShareJson.word(share.access())))));
    }
    return ExitCode.DONE;
  }
}
