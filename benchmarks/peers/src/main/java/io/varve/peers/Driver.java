package io.varve.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;

/**
 * Answers each line "IN_FLIGHT KEYS LOGS MILLISECONDS" of standard input with the result of a run.
 */
final class Driver {
  static final int VALUE_BYTES = 128;

  interface Factory {
    Workload create(Shape shape) throws Exception;
  }

  private Driver() {}

  /** The client libraries' threads would keep a failed process alive. */
  static void haltOnUncaughtException() {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
  }

  static void serve(Factory factory) throws Exception {
    haltOnUncaughtException();
    Map<Shape, Workload> workloads = new HashMap<>();
    Scanner in = new Scanner(System.in, UTF_8);
    while (in.hasNext()) {
      Shape shape = new Shape(in.nextInt(), in.nextInt(), in.nextInt());
      Workload workload = workloads.get(shape);
      if (workload == null) {
        workload = factory.create(shape);
        workloads.put(shape, workload);
      }
      System.out.println(
          new Run(workload, shape.inFlight()).measure(Duration.ofMillis(in.nextLong())));
    }
  }
}
