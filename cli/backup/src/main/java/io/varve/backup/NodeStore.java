package io.varve.backup;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.varve.client.UnavailableException;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Failure;
import io.varve.proto.v1.BackupServiceGrpc;
import io.varve.proto.v1.BeginCopy;
import io.varve.proto.v1.CopyStoreRequest;
import io.varve.proto.v1.CopyStoreResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.ReadConsistency;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import java.io.IOException;
import java.io.InputStream;

/** A copy of a running node's store. The node deletes the copy on {@link #close}. */
public final class NodeStore implements CopiedStore {

  private final BlockingClientCall<CopyStoreRequest, CopyStoreResponse> call;
  private final Channel node;
  private final StoreCopy description;

  private NodeStore(
      BlockingClientCall<CopyStoreRequest, CopyStoreResponse> call, Channel node, boolean local) {
    this.call = call;
    this.node = node;
    BeginCopy begin = BEGIN.toBuilder().setLocal(local).build();
    send(CopyStoreRequest.newBuilder().setBegin(begin).build());
    this.description = receive().getCopy();
  }

  /**
   * Asks a node to copy its store.
   *
   * @param local whether the node may proceed without a majority
   * @throws VarveException if the request fails
   */
  public static NodeStore begin(Channel node, boolean local) {
    BlockingClientCall<CopyStoreRequest, CopyStoreResponse> call =
        BackupServiceGrpc.newBlockingV2Stub(node).copyStore();
    try {
      return new NodeStore(call, node, local);
    } catch (RuntimeException e) {
      call.cancel("the copy could not be started", e);
      throw e;
    }
  }

  private void send(CopyStoreRequest request) {
    try {
      // False means that the call has ended; the next read reports why.
      var _ = call.write(request);
    } catch (StatusException e) {
      throw Failure.exceptionOf(e);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private CopyStoreResponse receive() {
    try {
      CopyStoreResponse response = call.read();
      if (response == null) {
        throw new UnavailableException("the node ended the copy", null);
      }
      return response;
    } catch (StatusException e) {
      throw Failure.exceptionOf(e);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private static VarveException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return new UnavailableException("interrupted", e);
  }

  /** Returns the channel to the node. */
  public Channel node() {
    return node;
  }

  @Override
  public void readKeptBeside(EventSink sink) throws IOException {
    if (description.getSalvaged()) {
      CopiedStore.super.readKeptBeside(sink);
      return;
    }
    var read =
        LogServiceGrpc.newBlockingV2Stub(node)
            .read(
                ReadRequest.newBuilder()
                    .setFilter(KEPT_BESIDE)
                    .setConsistency(ReadConsistency.newBuilder().setLocal(true))
                    .build());
    try {
      for (ReadResponse page = read.read(); page != null; page = read.read()) {
        for (RecordedEvent event : page.getEventsList()) {
          sink.accept(event);
        }
      }
    } catch (StatusException e) {
      throw Failure.exceptionOf(e);
    } catch (InterruptedException e) {
      throw interrupted(e);
    } finally {
      read.cancel("the read is over", null);
    }
  }

  @Override
  public StoreCopy description() {
    return description;
  }

  @Override
  public InputStream open(StoreFile file) {
    send(CopyStoreRequest.newBuilder().setFile(file.getName()).build());
    return new Content(file.getBytes());
  }

  @Override
  public void close() {
    call.cancel("the copy is not needed any more", null);
  }

  /** Streams a file's content from the response messages. */
  private final class Content extends InputStream {
    private long toCome;
    private InputStream message = InputStream.nullInputStream();

    Content(long bytes) {
      this.toCome = bytes;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int read = message.read(bytes, offset, length);
      while (read < 0 && toCome > 0) {
        ByteString data = receive().getData();
        toCome -= data.size();
        message = data.newInput();
        read = message.read(bytes, offset, length);
      }
      return read;
    }
  }
}
