package io.varve.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Paged;
import io.varve.client.ReadOptions;
import io.varve.client.SourceState;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** Frees the disk space of events that Pekko has deleted. It needs the rights read and rules. */
public final class TrimDeleted {
  private TrimDeleted() {}

  /**
   * Trims the log of the application's configuration.
   *
   * @param args the minimum age of the deletions, such as {@code 7d}; optionally, the path of the
   *     configuration block, by default {@code varve.pekko}
   */
  public static void main(String[] args) {
    if (args.length < 1 || args.length > 2 || !args[0].matches("\\d{1,9}[smhd]")) {
      System.err.println(
          "usage: TrimDeleted MIN_AGE [CONFIG_PATH], with an age in s, m, h or d, such as 7d");
      System.exit(2);
    }
    Duration minAge = ConfigFactory.parseMap(Map.of("MIN_AGE", args[0])).getDuration("MIN_AGE");
    long events =
        run(ConfigFactory.load(), args.length > 1 ? args[1] : Settings.DEFAULT_PATH, minAge);
    System.out.println("trimmed " + events + " events");
  }

  /**
   * Trims the events of all deletions that are at least {@code minAge} old. Blocks, and is safe to
   * repeat, also while the application runs.
   *
   * @param path the configuration block, such as {@code varve.pekko}
   * @return how many of the entities' events it has removed
   * @throws io.varve.client.VarveException if a call fails
   */
  public static long run(Config config, String path, Duration minAge) {
    if (minAge.isNegative()) {
      throw new IllegalArgumentException("minAge must not be negative: " + minAge);
    }
    Instant cutoff = Instant.now().minus(minAge);
    long events = 0;
    try (VarveClient log =
            Settings.newClient(config, path + ".journal", config.getConfig(path + ".journal"));
        Paged<SourceState> sources = log.listSources(Deletions.PREFIX)) {
      for (SourceState records : sources) {
        events += trim(log, records, cutoff);
      }
    }
    return events;
  }

  private static long trim(VarveClient log, SourceState records, Instant cutoff) {
    String entity = records.source().substring(Deletions.PREFIX.length());
    try (EventStream newestFirst =
        log.read(ReadOptions.builder().source(records.source()).backward().tellMissing().build())) {
      for (Event record : newestFirst) {
        long upTo = Deletions.Limits.of(record).deleted();
        if (upTo > 0 && !record.recorded().isAfter(cutoff)) {
          boolean due = log.source(entity).expiredUpToVersion() < upTo;
          long events = due ? log.rules().trim(entity, upTo) : 0;
          if (records.expiredUpToVersion() < record.version() - 1) {
            log.rules().trim(records.source(), record.version() - 1);
          }
          return events;
        }
      }
    }
    return 0;
  }
}
