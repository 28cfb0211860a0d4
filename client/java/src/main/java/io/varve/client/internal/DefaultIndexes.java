package io.varve.client.internal;

import io.varve.client.DeadlineExceededException;
import io.varve.client.FailedPreconditionException;
import io.varve.client.Filter;
import io.varve.client.Index;
import io.varve.client.IndexStatus;
import io.varve.client.IndexStatus.State;
import io.varve.client.Indexes;
import io.varve.client.NewEvent;
import io.varve.client.UnavailableException;
import io.varve.proto.v1.CreateIndexRequest;
import io.varve.proto.v1.DropIndexRequest;
import io.varve.proto.v1.IndexServiceGrpc;
import io.varve.proto.v1.ListIndexesRequest;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Implements {@link Indexes} with the index service's RPCs. */
final class DefaultIndexes implements Indexes {
  private static final long POLL_MILLIS = 100;

  private final String log;
  private final BlockingCalls calls;

  DefaultIndexes(String log, BlockingCalls calls) {
    this.log = log;
    this.calls = calls;
  }

  @Override
  public IndexStatus create(Index index) {
    CreateIndexRequest request =
        CreateIndexRequest.newBuilder()
            .setLog(log)
            .setDefinition(IndexMessages.message(index))
            .build();
    return IndexMessages.status(
        calls.call(IndexServiceGrpc.getCreateIndexMethod(), request).getStatus());
  }

  @Override
  public List<IndexStatus> ensure(Duration timeout, Index... indexes) {
    if (timeout.isNegative()) {
      throw new IllegalArgumentException("timeout must not be negative: " + timeout);
    }
    long startNanos = System.nanoTime();
    List<IndexStatus> created = Stream.of(indexes).map(this::create).toList();
    return created.stream().map(status -> awaitReady(status, startNanos, timeout)).toList();
  }

  private IndexStatus awaitReady(IndexStatus created, long startNanos, Duration timeout) {
    IndexStatus status = created.state() == State.READY ? created : current(created.definition());
    while (status.state() != State.READY) {
      if (Duration.ofNanos(System.nanoTime() - startNanos).compareTo(timeout) >= 0) {
        throw new DeadlineExceededException(
            String.format(
                Locale.ROOT,
                "the index '%s' is still building after %d ms: %,d of %,d positions remain",
                status.name(),
                timeout.toMillis(),
                status.remainingPositions(),
                status.totalPositions()),
            null);
      }
      try {
        Thread.sleep(POLL_MILLIS);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new UnavailableException("interrupted while waiting for an index", interrupted);
      }
      status = current(created.definition());
    }
    return status;
  }

  private IndexStatus current(Index index) {
    return list().stream()
        .filter(status -> status.state() != State.DROPPING && status.definition().equals(index))
        .findAny()
        .orElseThrow(() ->
            new FailedPreconditionException(
                "the index '" + index.name() + "' was dropped while it was building"));
  }

  @Override
  public List<IndexStatus> list() {
    ListIndexesRequest request = ListIndexesRequest.newBuilder().setLog(log).build();
    return calls.call(IndexServiceGrpc.getListIndexesMethod(), request).getIndexesList().stream()
        .map(IndexMessages::status)
        .toList();
  }

  @Override
  public boolean drop(String name) {
    DropIndexRequest request = DropIndexRequest.newBuilder().setLog(log).setName(name).build();
    return calls.call(IndexServiceGrpc.getDropIndexMethod(), request).getDropped();
  }

  @Override
  public Matches match(Filter filter, List<NewEvent> events) {
    return FieldMatcher.match(
        filter,
        events,
        request ->
            calls.call(IndexServiceGrpc.getMatchFieldsMethod(), request.setLog(log).build()));
  }
}
