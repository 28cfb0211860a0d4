package io.varve.peers;

import java.util.List;
import java.util.Random;

/** The {@link Driver} or {@link FixedRateDriver} for etcd and Kafka. */
public final class Main {
  private static final String USAGE =
      "arguments: etcd-write|etcd-read|etcd-fixed-rate|kafka ADDRESS,...";

  private Main() {}

  public static void main(String[] args) throws Exception {
    if (args.length != 2) {
      throw new IllegalArgumentException(USAGE);
    }
    List<String> addresses = List.of(args[1].split(","));
    byte[] value = new byte[Driver.VALUE_BYTES];
    new Random(0).nextBytes(value);
    if (args[0].equals("etcd-fixed-rate")) {
      FixedRateDriver.serve(new EtcdPuts(new EtcdMembers(addresses), value));
      System.exit(0);
    }
    Driver.serve(shape ->
        switch (args[0]) {
          case "etcd-write" -> new EtcdWrites(new EtcdMembers(addresses), value, shape);
          case "etcd-read" -> new EtcdReads(new EtcdMembers(addresses), value);
          case "kafka" -> new KafkaWrites(addresses, value);
          default -> throw new IllegalArgumentException(USAGE);
        });
    System.exit(0);
  }
}
