package io.varve.node.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.logging.LogCapture;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryReportTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-XX:MaxRAMPercentage=75.0",
        "-XX:MinRAMPercentage=50",
        "-XX:InitialRAMPercentage=50",
        "-XX:MaxRAMFraction=2",
        "-XX:MaxRAM=2g",
        "-XX:ErgoHeapSizeLimit=1g"
      })
  void optionThatTheLaunchersHeapOverridesIsReported(String option) {
    try (LogCapture log = LogCapture.ofCurrentThread()) {
      MemoryReport.warnOfIgnored(List.of(option));
      assertThat(log.lines()).as("without -Xmx it has its effect").isEmpty();

      MemoryReport.warnOfIgnored(List.of("-Xms94m", "-Xmx188m", "-Dchild=" + option, option));
      assertThat(log.lines()).singleElement().asString().contains(option + " has no effect");
    }
  }
}
