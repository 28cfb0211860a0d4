package io.varve.cli.shares;

import io.varve.cli.command.UsageException;
import io.varve.client.Share;
import io.varve.client.internal.json.ShareJson;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a share's holder. */
final class HolderOptions {
  @Option(
      names = "--user",
      paramLabel = "U",
      description = "A user's id, including the issuer's userPrefix.")
  private @Nullable String user;

  @Option(names = "--client", paramLabel = "C", description = "A client's id, instead of a user.")
  private @Nullable String client;

  Optional<Share.Holder> optional() {
    if (user != null && client != null) {
      throw new UsageException("--user and --client are mutually exclusive");
    }
    return Optional.ofNullable(user)
        .map(Share::with)
        .or(() -> Optional.ofNullable(client).map(Share::withClient));
  }

  Share.Holder required() {
    return optional()
        .orElseThrow(() -> new UsageException("name the holder with --user or --client"));
  }

  static String describe(Share.Holder holder) {
    return ShareJson.word(holder.kind()) + " " + holder.id();
  }
}
