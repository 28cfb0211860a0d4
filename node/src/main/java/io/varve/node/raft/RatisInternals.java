package io.varve.node.raft;

import static java.lang.invoke.MethodType.methodType;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.util.AutoCloseableLock;

/**
 * All reflective access to Ratis. Every field and method is resolved once, when this class is
 * initialized. {@code docs/library-workarounds.md} lists the workarounds. Thread-safe.
 */
public final class RatisInternals {
  private static final Field ROLE = field(impl("RaftServerImpl"), "role", Object.class);
  private static final Field TIMER = field(ROLE.getType(), "followerState", AtomicReference.class);
  private static final Field TIMER_STOPPED =
      field(impl("FollowerState"), "stopped", CompletableFuture.class);
  private static final Method STOP_TIMER =
      method(ROLE.getType(), "shutdownFollowerState", CompletableFuture.class);
  private static final Method STOP_ELECTION =
      method(ROLE.getType(), "shutdownLeaderElection", CompletableFuture.class);
  private static final Method STOP_LEADER =
      method(ROLE.getType(), "shutdownLeaderState", CompletableFuture.class, boolean.class);
  private static final Method START_ELECTION =
      method(impl("RaftServerImpl"), "changeToCandidate", void.class, boolean.class);
  private static final Field DIVISIONS = field(impl("RaftServerProxy"), "impls", Object.class);
  private static final Field DIVISIONS_BY_GROUP = field(DIVISIONS.getType(), "map", Map.class);
  private static final Field FIRST_ELECTION =
      field(impl("RaftServerImpl"), "firstElectionSinceStartup", AtomicBoolean.class);
  private static final Class<?> PEER_CLIENT = type("grpc.server.GrpcServerProtocolClient");
  private static final Field CHANNEL = field(PEER_CLIENT, "channel", Channel.class);
  private static final Field HEARTBEAT_CHANNEL = field(PEER_CLIENT, "hbChannel", Channel.class);
  private static final Method CATCH_UP = method(impl("FollowerInfoImpl"), "catchUp", void.class);

  private static final Field CACHE = field(SegmentedRaftLog.class, "cache", Object.class);
  private static final Field WORKER = field(SegmentedRaftLog.class, "fileLogWorker", Object.class);
  private static final Method EVICT =
      method(SegmentedRaftLog.class, "checkAndEvictCache", void.class);
  private static final Method GET_OPEN =
      method(CACHE.getType(), "getOpenSegment", LogSegment.class);
  private static final Method ENTRY_COUNT = method(LogSegment.class, "numOfEntries", int.class);
  private static final Method ROLL =
      method(CACHE.getType(), "rollOpenSegment", void.class, boolean.class);
  private static final Method CLOSE =
      method(WORKER.getType(), "closeLogSegment", void.class, LogSegment.class);

  private RatisInternals() {}

  /**
   * Checks that the Ratis on the class path has all the internals that Varve uses.
   *
   * @throws LinkageError naming the first class, field or method that is missing or has changed
   */
  public static void verify() {
    // Calling this runs the static initializers above.
  }

  /**
   * Marks a listener's election timer thread as finished; does nothing in other roles. When a
   * listener is promoted, Ratis waits for that thread while holding a lock that the thread needs if
   * it has just woken: a deadlock. Not waiting is safe, because a stopped timer does nothing.
   */
  static void detachListenerTimer(RaftServer.Division division) {
    if (division.getInfo().isListener()) {
      Object timer = ((AtomicReference<?>) get(TIMER, get(ROLE, division))).get();
      if (timer != null) {
        ((CompletableFuture<?>) get(TIMER_STOPPED, timer)).complete(null);
      }
    }
  }

  /**
   * Stops the threads of a role that a member took while it was closing. Ratis stops each role in
   * turn without the lock that guards role changes, so it misses a leader that steps down
   * meanwhile.
   */
  static void stopRoleThreads(RaftServer.Division closed) {
    Object role = get(ROLE, closed);
    synchronized (closed) {
      invoke(STOP_TIMER, role);
      invoke(STOP_ELECTION, role);
      invoke(STOP_LEADER, role, true);
    }
  }

  /** Starts an election as the election timeout would; does nothing unless a follower. */
  static void startElection(RaftServer.Division division) {
    synchronized (division) {
      if (division.getInfo().isAlive() && division.getInfo().isFollower()) {
        invoke(START_ELECTION, division, false);
      }
    }
  }

  /** Adds a division to a server that has not started. Ratis can only add those it creates. */
  static void addDivision(RaftServer server, RaftServer.Division division) {
    @SuppressWarnings("unchecked")
    var divisions =
        (Map<RaftGroupId, CompletableFuture<?>>) get(DIVISIONS_BY_GROUP, get(DIVISIONS, server));
    divisions.put(division.getMemberId().getGroupId(), CompletableFuture.completedFuture(division));
  }

  /** Ends the short timeouts of a member's first election, which a candidate would keep. */
  static void endFirstElection(RaftServer.Division division) {
    ((AtomicBoolean) get(FIRST_ELECTION, division)).set(false);
  }

  /** The two connections to a peer: for heartbeats, and for everything else. */
  static List<Channel> channels(RaftServer server, RaftPeerId peer) throws IOException {
    Object client = ((GrpcServicesImpl) server.getServerRpc()).getProxies().getProxy(peer);
    return List.of((Channel) get(HEARTBEAT_CHANNEL, client), (Channel) get(CHANNEL, client));
  }

  /** Makes the leader stop treating a follower as bootstrapping. */
  static void markCaughtUp(FollowerInfo follower) {
    invoke(CATCH_UP, follower);
  }

  /** Runs one eviction pass if the log's cache is over its limit. */
  static void evictCache(RaftLog log) {
    invoke(EVICT, log);
  }

  /**
   * Closes the open log segment, unless it is empty. Ratis deletes only closed segments, and closes
   * one only when it is full or the term changes.
   *
   * @return the last index that is now in a closed segment
   */
  static long closeOpenSegment(RaftLog log) {
    AutoCloseableLock lock = ((SegmentedRaftLog) log).writeLock();
    try (lock) {
      Object cache = get(CACHE, log);
      Object open = invoke(GET_OPEN, cache);
      if (open != null && (int) invoke(ENTRY_COUNT, open) > 0) {
        // The next entry opens the next segment. Ratis would keep an empty one across a snapshot
        // installation, and then reject every entry because of the gap.
        invoke(ROLL, cache, false);
        invoke(CLOSE, get(WORKER, log), open);
      }
      return log.getNextIndex() - 1;
    }
  }

  /**
   * Returns a proxy that passes AppendEntries to {@code follower}, and all else to {@code server}.
   */
  static RaftServer interceptAppends(RaftServer server, AppendOrder.Follower follower) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          try {
            return method.getName().equals("appendEntriesAsync")
                ? follower.append((AppendEntriesRequestProto) arguments[0])
                : method.invoke(server, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Class<?>[] interfaces = {RaftServer.class};
    return (RaftServer)
        Proxy.newProxyInstance(RaftServer.class.getClassLoader(), interfaces, handler);
  }

  static Class<?> impl(String simpleName) {
    return type("server.impl." + simpleName);
  }

  private static Class<?> type(String relativeName) {
    String name = "org.apache.ratis." + relativeName;
    try {
      return Class.forName(name, false, RaftServer.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw incompatible("class " + name);
    }
  }

  static Field field(Class<?> owner, String name, Class<?> type) {
    return Stream.of(owner.getDeclaredFields())
        .filter(f -> f.getName().equals(name) && type.isAssignableFrom(f.getType()))
        .findAny()
        .filter(Field::trySetAccessible)
        .orElseThrow(() -> incompatible("field " + owner.getName() + "." + name + ": " + type));
  }

  static Method method(Class<?> owner, String name, Class<?> result, Class<?>... parameters) {
    MethodType type = methodType(result, parameters);
    return Stream.of(owner.getDeclaredMethods())
        .filter(m -> m.getName().equals(name))
        .filter(m -> type.equals(methodType(m.getReturnType(), m.getParameterTypes())))
        .findAny()
        .filter(Method::trySetAccessible)
        .orElseThrow(() -> incompatible("method " + owner.getName() + "." + name + type));
  }

  private static LinkageError incompatible(String member) {
    return new LinkageError("incompatible Ratis version: no accessible " + member);
  }

  private static Object get(Field field, Object target) {
    try {
      return field.get(target);
    } catch (IllegalAccessException e) {
      throw new LinkageError("cannot read " + field, e);
    }
  }

  private static Object invoke(Method method, Object target, Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(method + " failed", e);
    }
  }
}
