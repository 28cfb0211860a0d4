package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.RejectedRouteHandler;
import com.linecorp.armeria.server.ServerBuilder;
import io.varve.client.TlsOptions;
import io.varve.gateway.cluster.ServedLogs;
import io.varve.gateway.http.ByteBudget;
import io.varve.gateway.http.Operation;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.Router;
import io.varve.gateway.http.Workers;
import io.varve.metrics.Metrics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Sets up the log, operator and static page routes, and the server's limits. Thread-safe. */
public final class Routes implements AutoCloseable {

  /** The number of threads that parse request bodies. */
  private static final int PARSERS = Math.max(2, Runtime.getRuntime().availableProcessors());

  /** Bodies that wait to be parsed; {@link Limits#heldBodyBytes} bounds their bytes. */
  private static final int QUEUED_PARSES = 4_096;

  private static final int MAX_REQUEST_LINE_BYTES = 64 << 10;
  private static final int MAX_HEADER_BYTES = 16 << 10;

  private final ServedLogs logs;
  private final Router router;
  private final Limits limits;
  private final AppendMetrics appends;
  private final Workers parsing;
  private final Workers reading;
  private final Workers encoding;
  private final LongPolls waiters;
  private final ByteBudget pages;
  private final ErasureEndpoint erasures;
  private final GroupsEndpoint groups;
  private final DeliveriesEndpoint deliveries;
  private final SchemasEndpoint schemas;
  private final SharesEndpoint shares;
  private final Health health;
  private final StatsEndpoint stats;

  /**
   * Creates the routes.
   *
   * @param administrators the clients that may erase, change schemas and shares, and resume or skip
   *     parked sources
   * @param admin the nodes' admin addresses, {@code HOST:PORT}, for scraping metrics
   */
  public Routes(
      ServedLogs logs,
      Router router,
      Set<String> administrators,
      List<String> admin,
      Optional<TlsOptions> adminTls,
      Limits limits,
      Metrics registry) {
    this.health = new Health(logs.own());
    this.logs = logs;
    this.router = router;
    this.limits = limits;
    this.appends = new AppendMetrics(registry);
    this.parsing = new Workers("varve-gateway-parse", "request bodies", PARSERS, QUEUED_PARSES);
    this.reading =
        new Workers("varve-gateway-read", "page reads", limits.readers(), limits.queuedReads());
    this.encoding =
        new Workers(
            "varve-gateway-encode",
            "pages to encode",
            Workers.HALF_THE_PROCESSORS,
            limits.queuedReads());
    this.erasures = new ErasureEndpoint(administrators, reading);
    this.groups = new GroupsEndpoint(administrators, reading);
    this.schemas = new SchemasEndpoint(administrators, reading);
    this.shares = new SharesEndpoint(logs.shares(), administrators);
    this.waiters = new LongPolls(limits.waiters());
    this.pages = new ByteBudget("pages", limits.heldPageBytes());
    this.deliveries = new DeliveriesEndpoint(limits.waiters(), reading, pages);
    this.stats =
        new StatsEndpoint(
            logs.own(),
            router.requests(),
            appends,
            registry,
            waiters,
            new NodeScraper(admin, adminTls));
    registry.gauge(
        "varve_gateway_waiting_requests", "Requests that wait for an event.", waiters::count);
    registry.gauge(
        "varve_gateway_held_page_bytes", "Memory used by pages that are being sent.", pages::taken);
  }

  /** Adds the routes, limits and common response handling to a server. */
  public void addTo(ServerBuilder server, Set<String> allowedOrigins, Diagnosis diagnosis) {
    server
        .maxRequestLength(limits.bodyBytes())
        .maxNumConnections(limits.connections())
        .requestTimeout(limits.requestTimeout())
        .idleTimeout(limits.idleTimeout())
        .http1MaxInitialLineLength(MAX_REQUEST_LINE_BYTES)
        .http1MaxHeaderSize(MAX_HEADER_BYTES)
        .http2MaxHeaderListSize(MAX_REQUEST_LINE_BYTES + MAX_HEADER_BYTES)
        .disableServerHeader()
        .rejectedRouteHandler(RejectedRouteHandler.FAIL);

    log(server);
    groups(server);
    schemas(server);
    shares(server);
    operations(server, diagnosis);
    pages(server);
    Router.prepare(server, logs::knownIdentity, allowedOrigins);
  }

  /** Fails readiness checks and completes waiting pulls and fetches. Other requests continue. */
  public void release() {
    health.stopping();
    waiters.close();
    deliveries.release();
  }

  @Override
  public void close() {
    waiters.close();
    stats.close();
    parsing.close();
    reading.close();
    encoding.close();
  }

  /** Adds the read and append routes. */
  private void log(ServerBuilder server) {
    PageResponses responses = new PageResponses(encoding, pages);
    post(
        server,
        "/v1/push",
        Operation.of(
            "push", new PushEndpoint(parsing, appends, new PendingShares(logs.shares(), reading))));
    read(
        server,
        "/v1/origin",
        Operation.of(
            "origin",
            new OriginEndpoint(),
            "bufferId",
            "clientId",
            "formerLog",
            "consistency",
            "atLeast"));
    server.service(
        "/v1/events",
        router.route(
            Map.of(
                HttpMethod.GET,
                logs.onAny(
                    Operation.of(
                        "pull",
                        new PullEndpoint(reading, waiters, responses),
                        PullQuery.PARAMETERS)),
                HttpMethod.POST,
                logs.onAny(
                    Operation.of(
                            "append",
                            new AppendEndpoint(parsing, appends),
                            AppendEndpoint.PARAMETERS)
                        .repeating("tag")))));
    read(
        server,
        "/v1/intents/{position}",
        Operation.of("intent", new IntentEndpoint(reading), IntentEndpoint.PARAMETERS));
    EventEndpoint events = new EventEndpoint();
    read(server, "/v1/events/{position}", Operation.of("event", events::event));
    read(server, "/v1/events/{position}/data", Operation.of("event-data", events::data));
    read(
        server,
        "/v1/appends/{id}",
        Operation.of("append-lookup", new AppendLookupEndpoint(), "knownPosition"));
    read(
        server,
        "/v1/source",
        Operation.of("source", new SourceEndpoint(), "source", "consistency", "atLeast"));
    read(
        server,
        "/v1/sources",
        Operation.of(
            "sources",
            new SourcesEndpoint(),
            "prefix",
            "after",
            "expiredFrom",
            "limit",
            "consistency",
            "atLeast"));
    read(
        server,
        "/v1/timers",
        Operation.of("timers", new TimersEndpoint(), "source", "after", "limit"));
    read(
        server,
        "/v1/latest",
        Operation.of(
            "latest",
            new LatestEndpoint(responses),
            "source",
            "under",
            "afterSource",
            "prefix",
            "afterKey",
            "asOf",
            "limit",
            "consistency",
            "atLeast"));
    read(server, "/v1/head", Operation.of("head", new HeadEndpoint(), "consistency", "atLeast"));
  }

  private void groups(ServerBuilder server) {
    String prefix = GroupsEndpoint.PREFIX;
    read(server, "/v1/groups", Operation.of("groups", groups::list));
    read(
        server,
        "/v1/groups/{name}",
        Operation.of("group", groups::describe, prefix, "parkedOffset"));
    post(
        server,
        "/v1/groups/{name}/fetch",
        Operation.of("group-fetch", deliveries::fetch, DeliveriesEndpoint.FETCH_PARAMETERS));
    post(
        server,
        "/v1/groups/{name}/answers",
        Operation.of("group-answers", deliveries::answer, prefix).withBodyBytes(1 << 20));
    post(
        server,
        "/v1/groups/{name}/resume",
        Operation.of("group-resume", groups::resume, prefix, "source"));
    post(
        server,
        "/v1/groups/{name}/skip",
        Operation.of("group-skip", groups::skip, prefix, "source", "upToVersion"));
  }

  private void schemas(ServerBuilder server) {
    getAndPost(
        server,
        "/v1/schemas",
        Operation.of("schemas", schemas::list),
        Operation.of("schema-add", schemas::add, "type", "generation")
            .withBodyBytes(SchemasEndpoint.BODY_BYTES));
    post(server, "/v1/schemas/mode", Operation.of("schema-mode", schemas::setMode, "mode"));
    getAndPost(
        server,
        "/v1/schemas/check",
        Operation.of("schemas-check", schemas::checkRegistered, "after"),
        Operation.of("schema-try", schemas::checkOffered, "type", "generation", "after")
            .withBodyBytes(SchemasEndpoint.BODY_BYTES));
  }

  private void shares(ServerBuilder server) {
    read(server, "/v1/grants", Operation.of("grants", shares::grants));
    getAndPost(
        server,
        "/v1/shares",
        Operation.of("shares", shares::list, "user", "client", "under", "after", "limit"),
        Operation.of("share", shares::change, "user", "client", "prefix", "access"));
  }

  /** Adds the operator routes. */
  private void operations(ServerBuilder server, Diagnosis diagnosis) {
    get(server, "/v1/doctor", Operation.of("doctor", new DoctorEndpoint(diagnosis, reading)));
    read(server, "/v1/indexes", Operation.of("indexes", new IndexesEndpoint(reading)));
    read(server, "/v1/rules", Operation.of("rules", new RulesEndpoint(reading)));
    get(server, "/v1/cluster", Operation.of("cluster", new ClusterEndpoint(logs.own())));
    get(server, "/v1/logs", Operation.of("logs", new LogsEndpoint(logs, reading), "prefix"));
    post(
        server,
        "/v1/erasures",
        Operation.of("erase", erasures::erase, ErasureEndpoint.PARAMETERS).withBodyBytes(1 << 20));
    read(server, "/v1/erasures/status", Operation.of("erasure-status", erasures::status));
    post(server, "/v1/erasures/purge", Operation.of("erasure-purge", erasures::purge));
    get(server, "/v1/stats", Operation.of("stats", stats));
    get(server, "/v1/stats/history", Operation.of("stats-history", stats::history));
    get(server, "/live", Operation.open("live", health::live));
    get(server, "/ready", Operation.open("ready", health::ready));
  }

  /** Adds the static pages as the fallback route. */
  private void pages(ServerBuilder server) {
    StaticFiles files = new StaticFiles();
    HttpService pages = router.get(Operation.page(files::answer));
    server.service(
        "prefix:/",
        (context, request) ->
            files.has(context.path())
                ? pages.serve(context, request)
                : Problem.nothingHere().toResponse());
  }

  private void get(ServerBuilder server, String path, Operation operation) {
    server.service(path, router.get(operation));
  }

  private void read(ServerBuilder server, String path, Operation operation) {
    get(server, path, logs.onAny(operation));
  }

  private void post(ServerBuilder server, String path, Operation operation) {
    server.service(path, router.post(logs.onAny(operation)));
  }

  private void getAndPost(ServerBuilder server, String path, Operation get, Operation post) {
    server.service(
        path,
        router.route(Map.of(HttpMethod.GET, logs.onAny(get), HttpMethod.POST, logs.onAny(post))));
  }
}
