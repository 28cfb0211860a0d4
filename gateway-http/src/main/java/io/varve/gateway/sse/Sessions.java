package io.varve.gateway.sse;

import com.linecorp.armeria.common.RequestHeaders;
import io.varve.gateway.http.Authenticator;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Problems;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Groups open streams into a {@link Session} per set of credentials, and periodically
 * reauthenticates each so that revoked callers stop receiving events. Confined to the stream
 * thread.
 */
final class Sessions {
  private static final Logger LOG = LoggerFactory.getLogger(Sessions.class);

  private final Authenticator authenticator;
  private final StreamContext streams;
  private final Map<RequestHeaders, Session> byCredentials = new HashMap<>();

  Sessions(Authenticator authenticator, StreamContext streams) {
    this.authenticator = authenticator;
    this.streams = streams;
  }

  void add(ClientStream stream, RequestHeaders credentials, Caller caller) {
    Session session =
        byCredentials.computeIfAbsent(credentials, unknown -> new Session(unknown, caller));
    session.streams.add(stream);
    stream.session = session;
    if (caller.expires().isPresent()
        && Duration.between(streams.now(), caller.expires().get())
                .compareTo(streams.options().expiryNotice())
            <= 0) {
      stream.expectExpiry();
    }
  }

  void remove(ClientStream stream) {
    Session session = stream.session;
    if (session == null) {
      return;
    }
    session.streams.remove(stream);
    if (session.streams.isEmpty()) {
      byCredentials.remove(session.credentials, session);
    }
  }

  /** Reauthenticates sessions that are due for a check or may have been renewed. */
  void recheck(long nowNanos) {
    for (Session session : List.copyOf(byCredentials.values())) {
      if (!session.checking
          && (session.isEnding(streams.now())
              || nowNanos - session.checkedNanos >= streams.options().recheck().toNanos())) {
        check(session);
      }
    }
  }

  private void check(Session session) {
    session.checking = true;
    CompletableFuture<Caller> asked;
    try {
      asked = authenticator.authenticate(session.credentials);
    } catch (RuntimeException failure) {
      asked = CompletableFuture.failedFuture(failure);
    }
    CompletableFuture<Void> _ =
        asked.handle((caller, failure) -> {
          streams
              .thread()
              .execute(() -> {
                session.checking = false;
                session.checkedNanos = System.nanoTime();
                if (failure == null) {
                  confirmed(session, caller);
                } else {
                  refused(session, Problems.unwrap(failure));
                }
              });
          return null;
        });
  }

  private void confirmed(Session session, Caller caller) {
    session.confirmed(caller);
    session.streams.forEach(stream -> stream.reauthorize(caller));
  }

  private void refused(Session session, Throwable failure) {
    if (!(failure instanceof ProblemException refusal)) {
      LOG.warn("could not recheck a token; its streams stay open until it expires", failure);
      return;
    }
    Problem problem = refusal.problem();
    List<Frame> last;
    switch (problem.status().code()) {
      case 401 -> last = List.of(Frame.reauthenticate(session.expires().orElseGet(streams::now)));
      case 403 -> last = List.of(Frame.problem(problem));
      default -> {
        LOG.info("could not recheck a token; its streams stay open: {}", problem.detail());
        // Its shares may be in another cluster, which still answers.
        confirmed(session, session.caller().withShares(List.of()));
        return;
      }
    }
    session.streams.forEach(stream -> stream.end(last));
  }
}
