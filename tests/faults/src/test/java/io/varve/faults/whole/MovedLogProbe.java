package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.FailedPreconditionException;
import io.varve.client.LogWatch;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.localfirst.LocalBuffer;
import io.varve.testing.Eventually;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Uses a log before and after it moves out of reach. It must run with the client of ffc1fc0 too.
 */
public final class MovedLogProbe {
  static final String READY = "ready with ";

  private MovedLogProbe() {}

  /**
   * Takes the target, the log, the gateway and the buffer's directory. Continues at the end of its
   * input.
   */
  public static void main(String[] arguments) throws Exception {
    String name = arguments[1];
    NewEvent event = NewEvent.builder("notes", "Noted").key("a").data("{}").build();
    try (VarveClient client =
            VarveClient.builder()
                .target(arguments[0])
                .log(name)
                .deadline(Eventually.TIMEOUT)
                .build();
        LogWatch watch = client.logs().watch(name);
        LocalBuffer device =
            LocalBuffer.builder()
                .gateway(URI.create(arguments[2]))
                .log(name)
                .directory(Path.of(arguments[3]))
                .open()) {
      var notes = device.source("notes");
      device.append(event);
      device.landed().join();
      assertThat(watch.next().moved()).hasSize(1);
      System.out.println(
          READY + VarveClient.class.getProtectionDomain().getCodeSource().getLocation());
      System.in.transferTo(OutputStream.nullOutputStream());

      assertThat(
              List.<Runnable>of(
                  client::head,
                  () -> client.append(event),
                  () -> client.read(ReadOptions.wholeLog()).head(),
                  () -> client.logs().create(name)))
          .allSatisfy(call ->
              assertThatThrownBy(call::run)
                  .isInstanceOf(FailedPreconditionException.class)
                  .hasMessageContaining("has moved"));
      String later = name + "-later";
      client.logs().create(later);
      LogWatch.Changes changes;
      do {
        changes = watch.next();
        assertThat(changes.dropped()).isEmpty();
      } while (changes.moved().stream().noneMatch(log -> log.name().equals(later)));
      assertThat(client.logs().describe(name)).isPresent();

      device.append(NewEvent.builder("notes", "Noted").key("b").data("{}").build());
      Eventually.value(device::status, status -> status.toString().contains("has moved"));
      Eventually.throughout(
          "the device keeps its events",
          Duration.ofSeconds(2),
          () ->
              device.status().pending() == 1
                  && device.rejected().isEmpty()
                  && notes.state().size() == 2,
          () -> device.status().toString());
    }
  }
}
