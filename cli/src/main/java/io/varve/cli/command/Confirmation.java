package io.varve.cli.command;

import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Options of a command whose arguments do not say which events it affects, because that changes
 * with the log. Its preview prints a code, which ties a later run to what was shown.
 */
public final class Confirmation {
  private static final int DIGEST_LENGTH = 8;
  private static final Pattern CODE =
      Pattern.compile("([0-9]{1,18})-[0-9a-f]{" + DIGEST_LENGTH + "}");

  /**
   * What a run would do.
   *
   * @param position the last position that it affects
   * @param facts all else that decides its effect. Their {@code toString} must be the same in every
   *     process
   */
  public record Plan(long position, List<?> facts) {
    public String code() {
      String digest = Hashing.sha256().hashString(toString(), StandardCharsets.UTF_8).toString();
      return position + "-" + digest.substring(0, DIGEST_LENGTH);
    }

    /** Returns a preview's last sentence. */
    public String hint() {
      return "Nothing was done: add --confirm " + code();
    }
  }

  @Option(
      names = "--confirm",
      paramLabel = "CODE",
      description = "Apply exactly the change whose preview printed this code, or refuse.")
  private @Nullable String code;

  @Option(names = "--yes", description = "Apply the change without a preview.")
  private boolean yes;

  /** Whether the command applies its change instead of previewing it. */
  public boolean isGiven() {
    return yes || code != null;
  }

  /**
   * Validates the options.
   *
   * @throws UsageException if the code is malformed
   */
  public void check() {
    var _ = previewedPosition();
  }

  /** Returns the position of the plan that was previewed; empty without {@code --confirm}. */
  public OptionalLong previewedPosition() {
    if (code == null) {
      return OptionalLong.empty();
    }
    Matcher parts = CODE.matcher(code);
    if (!parts.matches()) {
      throw new UsageException(
          "--confirm must be the code that the preview printed, such as 42-1f0c9a7e: " + code);
    }
    return OptionalLong.of(Long.parseLong(parts.group(1)));
  }

  /**
   * With {@code --confirm}, refuses any other plan than the previewed one.
   *
   * @param changes what may have changed, for the message
   */
  public void verify(Supplier<Plan> plan, String changes) {
    if (code != null && !code.equals(plan.get().code())) {
      throw CommandException.refused(
          "this is not what the preview showed: "
              + changes
              + ". Nothing was done: run the command without --confirm for a new preview");
    }
  }
}
