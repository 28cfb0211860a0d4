package io.varve.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.bench.load.LoadResult;
import io.varve.cli.bench.load.Measurement;
import io.varve.client.internal.json.Json;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LoadReportTest {

  @Test
  void automaticWarmUpIsReportedPerSecond() {
    LoadResult result =
        new LoadResult(atRate(30), Optional.empty(), List.of(atRate(10), atRate(20)));

    assertThat(Json.object(out -> LoadReport.write(out, "append", 1, 128, result)))
        .contains("\"warmup_s\":2,\"steady\":false,\"warmup_events_per_s\":[10,20]");
    assertThat(LoadReport.text("", result))
        .startsWith("NOT steady after 2 s of warm-up, events/s: [10, 20]");
  }

  private static Measurement atRate(double rate) {
    return new Measurement(rate, rate, 1, 1, 1, 1, 0, 0);
  }
}
