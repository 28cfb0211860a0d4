package io.varve.cli.demo;

import io.varve.client.Rule;
import io.varve.client.VarveClient;
import io.varve.sources.OwnSource;
import java.time.Duration;
import java.util.List;

/** The rules that keep the demonstration's log small, however long it runs. */
public final class Housekeeping {

  /** Those of docs/rules.md. */
  public static final List<Rule> RULES =
      List.of(
          Rule.under("presence/").withMaxAge(Duration.ofHours(1)).withNewestPerKey(),
          Rule.under(OwnSource.TOKENS.source()).withMaxAge(Duration.ofDays(30)),
          Rule.under("$projection/").withMaxCount(1_000));

  private Housekeeping() {}

  /** Sets them in a log without rules; those of a visitor stay. */
  static void begin(VarveClient client) {
    if (client.rules().list().isEmpty()) {
      RULES.forEach(client.rules()::set);
    }
  }
}
