package io.varve.cli.demo;

import io.varve.client.Rule;
import io.varve.client.VarveClient;
import io.varve.sources.SystemSource;
import java.time.Duration;
import java.util.List;

/** The rules that keep the demonstration's log small, however long it runs. */
public final class DemoRules {

  /** The rules shown in docs/rules.md. */
  public static final List<Rule> RULES =
      List.of(
          Rule.under("presence/").withMaxAge(Duration.ofHours(1)).withNewestPerKey(),
          Rule.under(SystemSource.TOKENS.source()).withMaxAge(Duration.ofDays(30)),
          Rule.under("$projection/").withMaxCount(1_000));

  private DemoRules() {}

  /** Sets the rules unless the log already has some. */
  static void begin(VarveClient client) {
    if (client.rules().list().isEmpty()) {
      RULES.forEach(client.rules()::set);
    }
  }
}
