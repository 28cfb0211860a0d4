package io.varve.cli.bench;

import io.varve.cli.bench.load.AppendBench;
import io.varve.cli.bench.load.LoadResult;
import io.varve.cli.bench.load.Spread;
import io.varve.cli.bench.load.Timing;
import io.varve.cli.command.Console;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.TimeFlags;
import io.varve.cli.command.UsageException;
import io.varve.client.Bytes;
import io.varve.client.ClusterDescription;
import io.varve.client.VarveClient;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve bench append}: a closed loop of appends. */
@Command(
    name = "append",
    sortOptions = false,
    description = {
      "Benchmark appends in a closed loop: N slots, each with one append in flight and,"
          + " by default, its own sources.",
      "Latency is from request to response. Events have a type, a source type and, by"
          + " default, one tag."
    })
public final class BenchAppendCommand extends BenchLoadCommand {

  private static final int MAX_EVENTS = 4_096;
  private static final int MAX_PAYLOAD_BYTES = 1 << 20;
  private static final int SOURCES_PER_SLOT = 32;
  private static final int MAX_TAGS = 32;
  private static final int MAX_SUBSCRIBERS = 256;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      defaultValue = "256",
      description = "Concurrent appends. Default: ${DEFAULT-VALUE}.")
  private int inFlight;

  @Option(
      names = "--size",
      paramLabel = "BYTES",
      defaultValue = "128",
      description = "Size of each event's random payload. Default: ${DEFAULT-VALUE}.")
  private int size;

  @Option(
      names = "--payload",
      paramLabel = "FILE",
      description = "Use this JSON file as every event's payload, instead of random bytes.")
  private @Nullable Path payloadFile;

  private Optional<Bytes> payload = Optional.empty();

  @Option(
      names = "--events-per-append",
      paramLabel = "N",
      defaultValue = "1",
      description = "Events per append. Default: ${DEFAULT-VALUE}.")
  private int eventsPerAppend;

  @Option(
      names = "--conditional",
      arity = "1",
      paramLabel = "true|false",
      defaultValue = "true",
      description = "Whether appends expect their source's exact version. Default: true.")
  private boolean conditional;

  @Option(
      names = "--sources",
      paramLabel = "K",
      description = "Total number of sources. Default: 32 per concurrent append.")
  private @Nullable Integer sources;

  @Option(
      names = "--spread",
      paramLabel = "owned|uniform|zipf|hot",
      defaultValue = "owned",
      description =
          "Distribution of appends over sources. Shared sources cause conflicts. Default:"
              + " ${DEFAULT-VALUE}.")
  private String spread = "";

  @Option(
      names = "--conditional-share",
      paramLabel = "PERCENT",
      defaultValue = "100",
      description = "Percentage of appends that are conditional. Default: ${DEFAULT-VALUE}.")
  private int conditionalPercent;

  @Option(
      names = "--max-size",
      paramLabel = "BYTES",
      description = "Vary payload sizes uniformly between --size and this size.")
  private @Nullable Integer maxSize;

  @Option(
      names = "--tags",
      paramLabel = "N",
      defaultValue = "1",
      description = "Tags per event. Default: ${DEFAULT-VALUE}.")
  private int tags;

  @Option(
      names = "--subscribers",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Subscriptions to open on a follower. Delivery latency is measured from the"
              + " append's acknowledgement.")
  private int subscribers;

  @Option(
      names = "--logs",
      paramLabel = "N",
      description = "Spread the sources over the logs bench-1 to bench-N, creating them if needed.")
  private @Nullable Integer logs;

  @Option(
      names = "--timers-at",
      paramLabel = "TIME",
      description = "Set each event as a new timer for this time, such as 2027-03-01T12:00:00Z.")
  private @Nullable String timersAt;

  private Optional<Instant> due = Optional.empty();

  public BenchAppendCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    super.check();
    if (payloadFile != null) {
      if (maxSize != null) {
        throw new UsageException("--payload and --max-size exclude each other");
      }
      payload = Optional.of(read(payloadFile));
      size = payload.get().size();
    }
    range("--size", size, 0, MAX_PAYLOAD_BYTES);
    range("--events-per-append", eventsPerAppend, 1, MAX_EVENTS);
    range("--sources", sources(), spread() == Spread.OWNED ? inFlight : 1, Integer.MAX_VALUE);
    range("--conditional-share", conditionalPercent, 0, 100);
    range("--max-size", maxSize(), size, MAX_PAYLOAD_BYTES);
    range("--tags", tags, 0, MAX_TAGS);
    range("--subscribers", subscribers, 0, MAX_SUBSCRIBERS);
    due = Optional.ofNullable(timersAt).map(time -> TimeFlags.parse("--timers-at", time));
    if (due.isPresent() && subscribers > 0) {
      throw new UsageException("--timers-at and --subscribers exclude each other");
    }
    if (logs != null) {
      if (logFlag().isPresent()) {
        throw new UsageException("--log and --logs exclude each other");
      }
      range("--logs", logs, 1, sources());
      if (subscribers > 0) {
        throw new UsageException("--logs and --subscribers exclude each other");
      }
    }
  }

  @Override
  protected VarveClient.Builder configure(VarveClient.Builder builder) {
    return builder.appendWindow(inFlight).appendQueue(inFlight);
  }

  @Override
  String scenario() {
    return "append";
  }

  @Override
  int inFlight() {
    return inFlight;
  }

  @Override
  int size() {
    return size;
  }

  @Override
  LoadResult measure(VarveClient client, Timing timing) throws InterruptedException {
    return AppendBench.run(
        logs(client),
        () -> atAFollower(client),
        new AppendBench.Plan(
            inFlight,
            size,
            maxSize(),
            payload,
            tags,
            eventsPerAppend,
            timing,
            conditional ? conditionalPercent / 100.0 : 0,
            sources(),
            spread(),
            subscribers,
            due,
            UUID.randomUUID().toString().substring(0, 8)));
  }

  @Override
  String text(LoadResult measured) {
    return String.format(
        Locale.ROOT,
        "%,d appends/s (%,d events/s) of %d × %s bytes, %d in flight, %s%s",
        Math.round(measured.operations().operationsPerSecond()),
        Math.round(measured.operations().eventsPerSecond()),
        eventsPerAppend,
        size + (maxSize() > size ? " to " + maxSize() : ""),
        inFlight,
        conditional
            ? (conditionalPercent == 100 ? "each" : conditionalPercent + " %")
                + " expecting an exact version"
            : "without conditions",
        LoadReport.deliveries(measured, subscribers + " subscribers"));
  }

  private List<VarveClient> logs(VarveClient client) {
    if (logs == null) {
      return List.of(client);
    }
    List<String> names = IntStream.rangeClosed(1, logs).mapToObj(n -> "bench-" + n).toList();
    client.logs().create(names);
    return names.stream().map(client::log).toList();
  }

  private static Bytes read(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_PAYLOAD_BYTES + 1);
      if (bytes.length > MAX_PAYLOAD_BYTES) {
        throw new UsageException("--payload has more than " + MAX_PAYLOAD_BYTES + " bytes");
      }
      return Bytes.wrap(bytes);
    } catch (IOException e) {
      throw new FileProblems(file.toString(), "--payload").unreadable(e);
    }
  }

  private int sources() {
    return sources == null ? SOURCES_PER_SLOT * inFlight : sources;
  }

  private int maxSize() {
    return maxSize == null ? size : maxSize;
  }

  private Spread spread() {
    try {
      return Spread.valueOf(spread.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw new UsageException("--spread must be owned, uniform, zipf or hot: " + spread);
    }
  }

  /** Connects to a follower, or to the leader if there is none. */
  private VarveClient atAFollower(VarveClient client) {
    ClusterDescription cluster = client.describe();
    ClusterDescription.Member node =
        cluster.members().stream()
            .filter(ClusterDescription.Member::reachable)
            .min(Comparator.comparing(member -> member.role() != ClusterDescription.Role.FOLLOWER))
            .orElseThrow();
    return client(addressOf(node, cluster, "")).learnAddresses(false).build();
  }
}
