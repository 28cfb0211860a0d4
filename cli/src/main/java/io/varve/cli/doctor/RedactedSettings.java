package io.varve.cli.doctor;

import io.varve.config.ConfigException;
import io.varve.config.ConfigKey;
import io.varve.config.ConfigSection;
import io.varve.config.Overrides;
import io.varve.node.NodeConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Redacts a node's settings. A value is shown only if both its key and its format are known to be
 * harmless, since a secret may be set under the wrong key.
 */
final class RedactedSettings {

  private static final Pattern QUANTITY = Pattern.compile("[0-9]{1,19} ?[A-Za-z]{0,3}");
  private static final Pattern BOOLEAN = Pattern.compile("(?i)true|false");
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");
  private static final Pattern PATH = Pattern.compile("[A-Za-z0-9._/ -]{1,256}");
  private static final Pattern ADDRESS =
      Pattern.compile("none|[A-Za-z0-9.-]{1,253}:[0-9]{1,5}|\\[[0-9a-fA-F:.]+]:[0-9]{1,5}");

  private static final Set<String> QUANTITY_KINDS = Set.of("number", "bytes", "duration");
  private static final String LEFT_OUT = "(left out)";

  private RedactedSettings() {}

  /**
   * Returns the settings that are set, one per line.
   *
   * @param overrides supplies the overrides; may throw {@link ConfigException}
   */
  static String of(Path file, Supplier<Overrides> overrides) {
    ConfigSection root;
    try {
      root = ConfigSection.ofFile(file, overrides.get());
    } catch (ConfigException e) {
      return "the configuration cannot be read\n"; // Its message may quote anything.
    }
    StringBuilder text = new StringBuilder();
    for (ConfigKey key : NodeConfig.keys()) {
      String path = key.path();
      if (path.equals("members")) {
        text.append("members: ").append(harmless(() -> members(root))).append('\n');
        continue;
      }
      String value = harmless(() -> open(key, text(root, path)));
      if (!value.isEmpty()) {
        text.append(path).append(": ").append(value).append('\n');
      }
    }
    return text.toString();
  }

  private static String open(ConfigKey key, String value) {
    return value.isEmpty()
        ? ""
        : switch (key.path()) {
          case "nodeId" -> only(NAME, value);
          case "insecure" -> only(BOOLEAN, value);
          case "dataDirectory" -> only(PATH, value);
          case "listen", "peerListen", "adminListen", "clientAddress", "peerAddress" ->
              only(ADDRESS, value);
          default -> QUANTITY_KINDS.contains(key.kind()) ? only(QUANTITY, value) : LEFT_OUT;
        };
  }

  private static String members(ConfigSection root) {
    List<String> members =
        root.sections("members").stream()
            .map(member ->
                "{id: "
                    + only(NAME, member.text("id", ""))
                    + ", peerAddress: "
                    + only(ADDRESS, member.text("peerAddress", ""))
                    + ", clientAddress: "
                    + only(ADDRESS, member.text("clientAddress", ""))
                    + "}")
            .toList();
    return members.toString();
  }

  private static String text(ConfigSection root, String path) {
    int dot = path.indexOf('.');
    return dot < 0
        ? root.text(path, "")
        : root.section(path.substring(0, dot)).text(path.substring(dot + 1), "");
  }

  private static String only(Pattern harmless, String value) {
    return harmless.matcher(value).matches() ? value : LEFT_OUT;
  }

  /** Also redacts a value of the wrong type. */
  private static String harmless(Supplier<String> value) {
    try {
      return value.get();
    } catch (ConfigException e) {
      return LEFT_OUT;
    }
  }
}
