package io.varve.gateway.pages;

import static org.assertj.core.api.Assertions.assertThat;

import com.launchdarkly.eventsource.ConnectStrategy;
import com.launchdarkly.eventsource.ErrorStrategy;
import com.launchdarkly.eventsource.EventSource;
import com.launchdarkly.eventsource.MessageEvent;
import com.launchdarkly.eventsource.RetryDelayStrategy;
import com.launchdarkly.eventsource.StreamException;
import io.varve.gateway.proxy.Proxy;
import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import io.varve.testing.StartsFirst;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Cookie;
import org.openqa.selenium.WindowType;

/**
 * Verifies the table of SSE clients in docs/http-api.md. Each client connects directly and through
 * three proxies with default settings, during a gateway outage and token expiry.
 */
@StartsFirst
@Tag("system")
class EventStreamClientsTest {
  private static final String SOURCE = "canvas/t-events";
  private static final Path PACKAGES = Path.of("src/test/node/eventsource").toAbsolutePath();
  private static final String DIRECT = "gateway";
  private static final String JAVA = "okhttp-eventsource";
  private static final Duration SHORT_LIFETIME = Duration.ofSeconds(10);
  private static final long CLOSED = 2;

  @TempDir Path directory;

  private final Map<String, URI> endpoints = new LinkedHashMap<>();
  private final Map<String, String> tabs = new LinkedHashMap<>();
  private final List<Follower> followers = new ArrayList<>();
  private final List<Long> appended = new ArrayList<>();
  private final List<AutoCloseable> open = new ArrayList<>();
  private GatewaySite site;
  private Browser browser;

  @BeforeEach
  void start() throws Exception {
    Browser.require();
    Path packages = Files.createDirectory(directory.resolve("packages"));
    NodePackages.install(PACKAGES, packages);
    site = opened(new GatewaySite(directory));
    int port = site.uri().getPort();
    endpoint(DIRECT, port);
    endpoint("nginx", opened(Proxy.nginx(directory, port, "")).port());
    endpoint("haproxy", opened(Proxy.haproxy(directory, port)).port());
    endpoint("varnish", opened(Proxy.varnish(directory, port)).port());
    browser = opened(Browser.open(directory.resolve("profile"), Browser.Look.desktop()));
    String page = bundle(packages);
    for (Map.Entry<String, URI> endpoint : endpoints.entrySet()) {
      browser.driver().switchTo().newWindow(WindowType.TAB);
      browser.driver().get(endpoint.getValue() + "/openapi.json");
      browser.driver().executeScript(page);
      browser.run("await page.signIn(); page.follow(args[0]);", SOURCE);
      tabs.put(endpoint.getKey(), browser.driver().getWindowHandle());
      followers.add(opened(new Follower(endpoint.getValue(), token(""))));
    }
  }

  @AfterEach
  void stop() throws Exception {
    for (int i = open.size() - 1; i >= 0; i--) {
      open.get(i).close();
    }
  }

  @Test
  void sseClientsReconnectOrCloseAsDocumented() throws Exception {
    Map<String, String> table = table();
    Map<String, Boolean> expected = new TreeMap<>();
    table.forEach((client, behindProxy) -> {
      for (String endpoint : endpoints.keySet()) {
        expected.put(
            endpoint + " " + client, endpoint.equals(DIRECT) || behindProxy.startsWith("retries"));
      }
    });
    append();
    awaitAll(expected, true);

    // The first tokens are long-lived, so every client has an open stream and sees the shutdown.
    site.stop();
    append();
    browser.await(
        () -> "those to give up that do: " + expected + " but closed are " + closed(),
        () -> closed().equals(expected.keySet().stream().filter(k -> !expected.get(k)).toList()));
    site.discardSigningKeys();
    site.start(SHORT_LIFETIME);
    append();
    awaitAll(expected, false);
    for (String endpoint : endpoints.keySet()) {
      assertThat(receivedEventNames(endpoint))
          .as("the first token is refused, at " + endpoint)
          .contains("reauthenticate");
    }

    // Let the tokens expire.
    TimeUnit.SECONDS.sleep(SHORT_LIFETIME.toSeconds() + 1);
    append();
    awaitAll(expected, false);
    assertThat(receivedEventNames(DIRECT))
        .contains("hello", "caught-up", "reconnect")
        .doesNotContain("reset", "problem");
    assertThat(browser.driver().executeScript("return document.cookie"))
        .as("no script sees the cookie")
        .isEqualTo("");
  }

  private void append() {
    for (int i = 0; i < 10; i++) {
      appended.add(site.append(SOURCE, "k", String.valueOf(i)));
    }
  }

  /** Waits until every client that has not closed has received each event once, in order. */
  private void awaitAll(Map<String, Boolean> expected, boolean beforeAnyGaveUp) {
    browser.await(
        () -> appended + " but there are " + received(),
        () -> {
          Map<String, List<Long>> received = received();
          assertThat(received.keySet()).isEqualTo(expected.keySet());
          received.forEach((who, positions) ->
              assertThat(positions)
                  .as(who)
                  .isEqualTo(appended.stream().limit(positions.size()).toList()));
          return received.entrySet().stream()
              .allMatch(entry ->
                  entry.getValue().size() == appended.size()
                      || !(beforeAnyGaveUp || expected.getOrDefault(entry.getKey(), false)));
        });
  }

  private Map<String, List<Long>> received() {
    Map<String, List<Long>> received = new TreeMap<>();
    int i = 0;
    for (String endpoint : tabs.keySet()) {
      browser.driver().switchTo().window(tabs.get(endpoint));
      Map<?, ?> page = (Map<?, ?>) browser.run("return page.got");
      page.forEach((client, positions) ->
          received.put(
              endpoint + " " + client,
              ((List<?>) positions).stream().map(p -> ((Number) p).longValue()).toList()));
      Follower follower = followers.get(i++);
      follower.token = token(follower.token);
      received.put(endpoint + " " + JAVA, List.copyOf(follower.received));
    }
    return received;
  }

  /** Returns the current tab's token, or {@code before} if it has none. */
  private String token(String before) {
    Cookie cookie = browser.driver().manage().getCookieNamed("varve_token");
    return cookie == null ? before : cookie.getValue();
  }

  private List<String> closed() {
    List<String> closed = new ArrayList<>();
    for (String endpoint : tabs.keySet()) {
      browser.driver().switchTo().window(tabs.get(endpoint));
      Map<?, ?> states =
          (Map<?, ?>)
              browser.run(
                  "return Object.fromEntries(Object.entries(page.states).map(([k, s]) => [k, s()]));");
      states.forEach((client, state) -> {
        if (((Number) state).longValue() == CLOSED) {
          closed.add(endpoint + " " + client);
        }
      });
    }
    return closed.stream().sorted().toList();
  }

  private List<String> receivedEventNames(String endpoint) {
    browser.driver().switchTo().window(tabs.get(endpoint));
    return ((List<?>) browser.run("return [...page.heard]")).stream().map(String::valueOf).toList();
  }

  /** Parses each client's documented behavior when a proxy cannot reach the gateway. */
  private static Map<String, String> table() throws IOException {
    Map<String, String> rows = new TreeMap<>();
    boolean inside = false;
    for (String line : Files.readAllLines(Path.of("..", "docs", "http-api.md"))) {
      inside = line.startsWith("| client |") || (inside && line.startsWith("|"));
      if (inside && line.startsWith("| `")) {
        String[] cells = line.split("\\|", -1);
        rows.put(cells[1].strip().replace("`", ""), cells[2].strip());
      }
    }
    assertThat(rows).hasSize(6);
    return rows;
  }

  private void endpoint(String name, int port) {
    // Use separate hosts, because all ports of a host share cookies.
    endpoints.put(name, URI.create("http://" + name + ".localhost:" + port));
  }

  private <T extends AutoCloseable> T opened(T resource) {
    open.add(resource);
    return resource;
  }

  private static String bundle(Path packages) throws IOException, InterruptedException {
    Path output = packages.resolve("page.js");
    ProgramRun esbuild =
        ProgramRun.of(
            packages,
            Duration.ofMinutes(1),
            "node_modules/.bin/esbuild",
            "page.mjs",
            "--bundle",
            "--outfile=" + output);
    assertThat(esbuild.exit()).as(esbuild.output()).isZero();
    return Files.readString(output);
  }

  /** The Java SSE client, which uses the token of its endpoint's tab. */
  private static final class Follower implements AutoCloseable {
    private final List<Long> received = new CopyOnWriteArrayList<>();
    private final EventSource events;
    private volatile String token;

    Follower(URI endpoint, String token) {
      this.token = token;
      // Unlike browsers, the JDK does not resolve subdomains of localhost.
      URI stream =
          URI.create("http://127.0.0.1:" + endpoint.getPort() + "/v1/stream?source=" + SOURCE);
      events =
          new EventSource.Builder(
                  ConnectStrategy.http(stream)
                      .requestTransformer(request ->
                          request
                              .newBuilder()
                              .header("Authorization", "Bearer " + this.token)
                              .build()))
              .errorStrategy(ErrorStrategy.alwaysContinue())
              // The tab's token is valid only part of the time; rare attempts could miss it.
              .retryDelayStrategy(
                  RetryDelayStrategy.defaultStrategy().maxDelay(1, TimeUnit.SECONDS))
              .build();
      Thread reader = new Thread(this::read, "follower");
      reader.setDaemon(true);
      reader.start();
    }

    private void read() {
      try {
        for (MessageEvent event : events.messages()) {
          if (event.getEventName().equals("message")) {
            received.add(Long.parseLong(event.getLastEventId()));
          }
        }
      } catch (RuntimeException e) {
        if (!(e.getCause() instanceof StreamException)) {
          throw e;
        }
      }
    }

    @Override
    public void close() {
      events.close();
    }
  }
}
