package io.varve.peers;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Prints the result of a warm-up, then of repeated runs until the process is killed. */
public final class Main {
  private static final String USAGE =
      "arguments: etcd-write|etcd-read|kafka ADDRESS,... WARMUP_SECONDS SECONDS IN_FLIGHT...";
  private static final int VALUE_BYTES = 128;

  private Main() {}

  public static void main(String[] args) throws Exception {
    // The client libraries' threads would keep a failed process alive.
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> {
          failure.printStackTrace();
          Runtime.getRuntime().halt(1);
        });
    if (args.length < 5) {
      throw new IllegalArgumentException(USAGE);
    }
    Duration warmup = seconds(args[2]);
    Duration measured = seconds(args[3]);
    List<Integer> inFlight = Stream.of(args).skip(4).map(Integer::valueOf).toList();
    Workload workload = workload(args[0], List.of(args[1].split(",")), Collections.max(inFlight));

    System.out.println(new Run(workload, inFlight.get(0)).measure(warmup));
    // Printing fails once the reader has ended.
    for (int run = 0; !System.out.checkError(); run++) {
      System.out.println(new Run(workload, inFlight.get(run % inFlight.size())).measure(measured));
    }
    System.exit(1);
  }

  private static Workload workload(String name, List<String> addresses, int slots)
      throws Exception {
    byte[] value = new byte[VALUE_BYTES];
    new Random(0).nextBytes(value);
    return switch (name) {
      case "etcd-write" -> new EtcdWrites(new EtcdMembers(addresses), value, slots);
      case "etcd-read" -> new EtcdReads(new EtcdMembers(addresses), value);
      case "kafka" -> new KafkaWrites(addresses, value);
      default -> throw new IllegalArgumentException(USAGE);
    };
  }

  private static Duration seconds(String text) {
    return Duration.ofMillis(Math.round(Double.parseDouble(text) * 1000));
  }
}
