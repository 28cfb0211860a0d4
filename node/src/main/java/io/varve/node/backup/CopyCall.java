package io.varve.node.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.node.read.MessageSink;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.CopyStoreRequest;
import io.varve.proto.v1.CopyStoreResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.StoreFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One CopyStore call. The copy is created on the first request and deleted however the call ends. A
 * dedicated thread streams its files with flow control.
 */
public final class CopyCall {

  /** The timeout for a caller that neither sends requests nor reads responses. */
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final int MESSAGE_BYTES = 1 << 20;

  private final StoreCopies copies;
  private final MessageSink<CopyStoreResponse> sink;
  private final Runnable ask;

  // Guarded by this. The caller is asked for one request at a time.
  private @Nullable CopyStoreRequest request;
  private boolean begun;
  private boolean complete;
  private boolean gone;

  CopyCall(StoreCopies copies, MessageSink<CopyStoreResponse> sink, Runnable ask) {
    this.copies = copies;
    this.sink = sink;
    this.ask = ask;
    sink.onReady(this::wake);
    sink.onCancel(this::cancelled);
  }

  private synchronized void wake() {
    notifyAll();
  }

  /** Handles the call's cancellation. */
  public synchronized void cancelled() {
    gone = true;
    notifyAll();
  }

  /** Handles the end of the request stream. */
  public synchronized void completed() {
    complete = true;
    notifyAll();
    if (!begun && !gone) {
      sink.completed();
    }
  }

  /** Handles the next request. */
  public synchronized void next(CopyStoreRequest next) {
    request = next;
    notifyAll();
    if (!begun) {
      begun = true;
      try {
        copies.execute(this::serve);
      } catch (ErrorException e) {
        sink.failed(e.error());
      }
    }
  }

  private void serve() {
    try {
      CopyStoreRequest first = take();
      if (first == null || !first.hasBegin()) {
        throw new ErrorException(Errors.invalid("begin", "the first request must be begin"));
      }
      try (Copy copy = copies.make(first.getBegin())) {
        send(CopyStoreResponse.newBuilder().setCopy(copy.description()).build());
        ask.run();
        for (CopyStoreRequest next = take(); next != null; next = take()) {
          send(copy, next.getFile());
          ask.run();
        }
      }
      sink.completed();
    } catch (CancellationException e) {
      // The caller has cancelled.
    } catch (InterruptedException e) {
      sink.failed(Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "this node is shutting down"));
    } catch (IOException e) {
      sink.failed(Errors.of(new UncheckedIOException(e)));
    } catch (RuntimeException e) {
      sink.failed(Errors.of(e));
    }
  }

  private void send(Copy copy, String name) throws IOException, InterruptedException {
    StoreFile file =
        Stream.concat(
                copy.description().getFilesList().stream(),
                Stream.of(copy.description().getSalvagedFile()))
            .filter(known -> !name.isEmpty() && known.getName().equals(name))
            .findFirst()
            .orElseThrow(() ->
                new ErrorException(
                    Errors.invalid("file", "the copy has no file named \"" + name + "\"")));
    try (InputStream content = Files.newInputStream(copy.directory().resolve(file.getName()))) {
      for (byte[] bytes = content.readNBytes(MESSAGE_BYTES);
          bytes.length > 0;
          bytes = content.readNBytes(MESSAGE_BYTES)) {
        ByteString data = UnsafeByteOperations.unsafeWrap(bytes);
        send(CopyStoreResponse.newBuilder().setData(data).build());
      }
    }
  }

  private void send(CopyStoreResponse response) throws InterruptedException {
    await(sink::isReady);
    sink.next(response);
  }

  /** Waits for the next request; returns null at the end of the stream. */
  private synchronized @Nullable CopyStoreRequest take() throws InterruptedException {
    await(() -> request != null || complete);
    CopyStoreRequest taken = request;
    request = null;
    return taken;
  }

  private synchronized void await(BooleanSupplier condition) throws InterruptedException {
    long deadline = Time.SYSTEM.nanoTime() + TIMEOUT_NANOS;
    while (!gone && !condition.getAsBoolean()) {
      long left = deadline - Time.SYSTEM.nanoTime();
      if (left <= 0) {
        throw new ErrorException(
            ErrorCode.ERROR_CODE_DEADLINE_EXCEEDED,
            "the call was idle for ten minutes; the copy is deleted");
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    if (gone) {
      throw new CancellationException();
    }
  }
}
