package io.varve.cli.timers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.DocumentedCommands;
import io.varve.testing.Elections;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of {@code docs/timers.md} in one shell against a new demo cluster. */
@Tag("system")
@Elections
class TimersPageTest {
  @Test
  void documentedCommandsWork(@TempDir Path directory) throws Exception {
    assertThat(new DocumentedCommands(directory).runBesideDemo("docs/timers.md"))
        .containsSubsequence(
            "the timer payment is due at ",
            "order-7  payment  PaymentTimedOut",
            "no timer payment of order-7 is pending now",
            "\"versions\":{\"order-8\":1}",
            "\"timers\":[{\"source\":\"order-8\",\"name\":\"payment\"",
            "no timer payment of order-9 is pending now",
            "Pending timers: 1, of which 0 are overdue",
            "Timers are paused in 1 log",
            "order-9  payment  PaymentTimedOut",
            "no timer payment of order-9 is pending now",
            "the timers of shop-2 are resumed");
  }
}
