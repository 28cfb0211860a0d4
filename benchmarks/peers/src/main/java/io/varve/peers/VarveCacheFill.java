package io.varve.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.AppendRequest;
import io.varve.client.Filter;
import io.varve.client.NewEvent;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.List;
import java.util.Scanner;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Adds histories to every node's cache: as many as each line of standard input says. Each filter
 * has its own copy in the cache, so a few events fill a cache of any size. It is compiled against
 * the client of each measured build, so it may use only released API.
 */
public final class VarveCacheFill {
  private static final int EVENTS = 200;

  private VarveCacheFill() {}

  /** The argument is the nodes' addresses, separated by commas. */
  public static void main(String[] args) throws Exception {
    Driver.haltOnUncaughtException();
    List<VarveClient> nodes =
        Stream.of(args[0].split(",", -1)).map(VarveCacheFill::connectOnlyTo).toList();
    List<NewEvent> events = Stream.generate(VarveCacheFill::event).limit(EVENTS).toList();
    nodes.get(0).append(AppendRequest.of(events, List.of()));
    long head = nodes.get(0).head().position();
    Scanner in = new Scanner(System.in, UTF_8);
    while (in.hasNext()) {
      double rate =
          CommandDriver.run(
              CommandDriver.THREADS,
              IntStream.range(0, in.nextInt()),
              (thread, key) -> nodes.forEach(node -> loadNewFilter(node, head)));
      System.out.println("{\"per_s\":" + rate + "}");
    }
    System.exit(0);
  }

  private static VarveClient connectOnlyTo(String address) {
    return VarveClient.builder()
        .target(address)
        .learnAddresses(false)
        .deadline(Duration.ofMinutes(1))
        .build();
  }

  private static NewEvent event() {
    return NewEvent.builder("cached", Payment.TYPE).data(Payment.random().json()).build();
  }

  private static void loadNewFilter(VarveClient node, long head) {
    ReadOptions options =
        ReadOptions.builder()
            .filter(Filter.types(Payment.TYPE, UUID.randomUUID().toString()))
            .consistency(ReadConsistency.atLeast(head))
            .limit(EVENTS)
            .build();
    CommandDriver.requireHistory(node.readAsync(options).join().size());
  }
}
