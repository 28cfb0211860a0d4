package io.varve.gateway.endpoints;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import io.varve.client.TlsOptions;
import io.varve.gateway.http.Problems;
import io.varve.tls.ReloadingKeyManager;
import io.varve.tls.ReloadingTrustManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Scrapes metrics from the nodes' admin ports, allowing 2 s and 1 MiB per node. Thread-safe. */
final class NodeScraper implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(2);
  private static final long MAX_BYTES = 1L << 20;

  /** The maximum DNS cache TTL. Short, because a restarted pod gets a new address. */
  private static final int NAME_SECONDS = 5;

  private final Map<String, WebClient> nodes = new LinkedHashMap<>();
  private Map<String, Timed> before = Map.of();

  private final ClientFactory connections;

  /** Creates a scraper for admin addresses of the form {@code [https://]HOST:PORT}. */
  NodeScraper(List<String> addresses, Optional<TlsOptions> tls) {
    ClientFactoryBuilder factory =
        ClientFactory.builder().domainNameResolverCustomizer(names -> names.ttl(1, NAME_SECONDS));
    tls.ifPresent(files ->
        factory.tlsCustomizer(context -> {
          context.trustManager(ReloadingTrustManager.of(files.trustedCertificates()));
          files
              .certificateChain()
              .ifPresent(chain ->
                  context.keyManager(
                      new ReloadingKeyManager(chain, files.privateKey().orElseThrow())));
        }));
    connections = factory.build();
    for (String address : addresses) {
      nodes.put(
          address,
          WebClient.builder(
                  address.startsWith("https://")
                      ? address.replace("https://", "h1://")
                      : "h1c://" + address)
              .factory(connections)
              .responseTimeout(LIMIT)
              .maxResponseLength(MAX_BYTES)
              .build());
    }
  }

  /** Returns current values and rates since the last scrape. Failures are reported per node. */
  CompletableFuture<List<NodeStats>> scrape() {
    List<CompletableFuture<Map.Entry<String, Scraped>>> all = new ArrayList<>();
    nodes.forEach((address, client) ->
        all.add(
            client
                .get("/metrics")
                .aggregate()
                .thenApply(NodeScraper::samples)
                .handle((samples, failure) ->
                    failure == null
                        ? new Scraped(Optional.of(samples), "")
                        : new Scraped(Optional.empty(), reason(failure)))
                .thenApply(scraped -> Map.entry(address, scraped))));
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
        .thenApply(done -> figures(all.stream().map(CompletableFuture::join).toList()));
  }

  private synchronized List<NodeStats> figures(List<Map.Entry<String, Scraped>> all) {
    long now = System.nanoTime();
    List<NodeStats> figures = new ArrayList<>();
    Map<String, Timed> current = new LinkedHashMap<>();
    for (Map.Entry<String, Scraped> one : all) {
      String address = one.getKey();
      Optional<PrometheusSamples> samples = one.getValue().samples();
      if (samples.isEmpty()) {
        figures.add(NodeStats.unreachable(address, one.getValue().error()));
        continue;
      }
      current.put(address, new Timed(samples.get(), now));
      Optional<Timed> last = Optional.ofNullable(before.get(address));
      figures.add(
          NodeStats.of(
              address,
              samples.get(),
              last.map(Timed::samples),
              last.map(timed -> (now - timed.nanos()) / 1e9).orElse(0.0)));
    }
    before = current;
    return figures;
  }

  private static PrometheusSamples samples(AggregatedHttpResponse answer) {
    if (!answer.status().equals(HttpStatus.OK)) {
      throw new IllegalStateException("the node responded with " + answer.status());
    }
    return PrometheusSamples.parse(answer.contentUtf8());
  }

  private static String reason(Throwable failure) {
    Throwable cause = Problems.unwrap(failure);
    return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
  }

  private record Scraped(Optional<PrometheusSamples> samples, String error) {}

  private record Timed(PrometheusSamples samples, long nanos) {}

  @Override
  public void close() {
    connections.close();
  }
}
