package io.varve.node.rpc;

import io.varve.node.security.Grant;
import io.varve.node.security.GroupPermissions;
import io.varve.node.security.Right;
import io.varve.node.security.TokenPermissions;
import io.varve.node.security.VisibleLogs;
import io.varve.node.wire.ErrorException;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * One row of the {@link RpcTable}. Only the table's initializer changes it; after that it is
 * thread-safe.
 *
 * @param <Q> the request
 * @param <A> the response
 */
public final class Rpc<Q, A> {

  /** Where an RPC runs. */
  public enum Route {
    /** In its service class, on the transport's thread. The service validates and forwards it. */
    SERVICE,
    /** On the called node, in a pool that administrative calls cannot fill. */
    PRIORITY,
    /** On the called node. */
    ANY_NODE,
    /** On the leader, to which other nodes forward it. */
    LEADER,
    /**
     * Like {@link #LEADER}, but a dry run stays on the called node, and may take as long as its
     * caller waits.
     */
    LEADER_UNLESS_DRY_RUN
  }

  /** Carries out a valid, permitted request. May block. */
  interface Handler<Q, A> {
    A handle(RpcHandlers node, Q request, VisibleLogs logs);
  }

  private final List<BiFunction<Grant, Q, Optional<Error>>> permissions = new ArrayList<>();
  private boolean forNodes;
  private BiConsumer<RpcHandlers, Q> validation = (node, request) -> {};
  private Capability capability = Capability.APPENDS;
  private Predicate<Q> dryRun = request -> false;
  private BiFunction<Q, String, Q> attribution = (request, token) -> request;
  private Optional<UnaryOperator<Q>> audit = Optional.empty();
  private Function<Q, String> usedLog = request -> "";
  private boolean changesLog;
  private Route route = Route.SERVICE;
  private Optional<Handler<Q, A>> handler = Optional.empty();

  Rpc() {}

  /** Adds a permission check. Checks run in order; a row without any is for administrators. */
  Rpc<Q, A> permit(BiFunction<Grant, Q, Optional<Error>> check) {
    permissions.add(check);
    return this;
  }

  Rpc<Q, A> anyToken() {
    return permit((grant, request) -> Optional.empty());
  }

  Rpc<Q, A> right(Right right) {
    return permit((grant, request) -> TokenPermissions.right(grant, right, ""));
  }

  /** The token must be for the log that the request names. */
  Rpc<Q, A> log(Function<Q, String> log) {
    return permit((grant, request) -> TokenPermissions.log(grant, log.apply(request)));
  }

  /** The token must have a right in one of the logs of the group that the request names. */
  Rpc<Q, A> group(Right right, Function<Q, GroupName> group) {
    return permit((grant, request) -> GroupPermissions.some(grant, right, group.apply(request)));
  }

  /** With TLS, the caller needs a node's certificate instead of a token. */
  Rpc<Q, A> forNodes() {
    forNodes = true;
    return priority();
  }

  /** The check throws an {@link ErrorException}. It runs before the request is forwarded. */
  Rpc<Q, A> validate(BiConsumer<RpcHandlers, Q> check) {
    validation = check;
    return this;
  }

  Rpc<Q, A> requires(Capability required) {
    capability = required;
    return this;
  }

  /** The call fails if the log has moved. */
  Rpc<Q, A> reads(Function<Q, String> log) {
    usedLog = log;
    return this;
  }

  /**
   * Like {@link #reads}, and unless it is a dry run, it must be retried while the log is sealed.
   */
  Rpc<Q, A> changes(Function<Q, String> log) {
    changesLog = true;
    return reads(log);
  }

  /** Dry runs are not audited. */
  Rpc<Q, A> dryRun(Predicate<Q> isDryRun) {
    dryRun = isDryRun;
    return this;
  }

  /** Puts the name of the caller's token into the request, before it is forwarded. */
  Rpc<Q, A> attribute(BiFunction<Q, String, Q> withToken) {
    attribution = withToken;
    return this;
  }

  /** Records each call in the audit log. */
  Rpc<Q, A> audit() {
    return audit(request -> request);
  }

  Rpc<Q, A> audit(UnaryOperator<Q> redact) {
    audit = Optional.of(redact);
    return this;
  }

  Rpc<Q, A> priority() {
    route = Route.PRIORITY;
    return this;
  }

  void run(Route where, Handler<Q, A> how) {
    route = where;
    handler = Optional.of(how);
  }

  /** Returns the error if the token does not permit this request. */
  public Optional<Error> checkPermission(Grant grant, Q request) {
    return permissions.isEmpty()
        ? TokenPermissions.right(grant, Right.ADMINISTER, "")
        : permissions.stream().flatMap(check -> check.apply(grant, request).stream()).findFirst();
  }

  /** Returns the redacted request for the audit log; empty if it is not audited. */
  public Optional<Q> auditRecord(Q request) {
    return audit.filter(any -> !dryRun.test(request)).map(redact -> redact.apply(request));
  }

  /** Validates a request, and returns it as it is handled or forwarded. */
  public Q prepare(RpcHandlers node, Q request, Optional<String> tokenName) {
    Q attributed = tokenName.map(name -> attribution.apply(request, name)).orElse(request);
    validation.accept(node, attributed);
    return attributed;
  }

  /** Checks the format level, and runs the handler on this node. */
  public A handle(RpcHandlers node, Q request, VisibleLogs logs) {
    node.leader().requireLevel(capability);
    Supplier<A> call = () -> handler.orElseThrow().handle(node, request, logs);
    String log = usedLog.apply(request);
    return node.leader().besideMoves(log, changesLog && !dryRun.test(request), call);
  }

  public boolean needsLeader(Q request) {
    return route == Route.LEADER || (route == Route.LEADER_UNLESS_DRY_RUN && !dryRun.test(request));
  }

  public Route route() {
    return route;
  }

  /**
   * False if the RPC is implemented in its service class, which then also checks the request and
   * the format level.
   */
  public boolean hasHandler() {
    return handler.isPresent();
  }

  public boolean isForNodes() {
    return forNodes;
  }
}
