package io.varve.node.api;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.node.backup.BackupRecords;
import io.varve.node.backup.CopyCall;
import io.varve.node.backup.StoreCopies;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.Destination;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.BackupServiceGrpc;
import io.varve.proto.v1.BeginCopy;
import io.varve.proto.v1.CopyStoreRequest;
import io.varve.proto.v1.CopyStoreResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.NoteBackupRequest;
import io.varve.proto.v1.NoteBackupResponse;
import io.varve.sources.LogNames;
import java.util.Optional;

/** The backup RPCs. */
public final class BackupService extends BackupServiceGrpc.BackupServiceImplBase {

  private final LogGate gate;
  private final AppendRouter router;
  private final StoreCopies copies;

  public BackupService(LogGates gates, AppendRouter router, StoreCopies copies) {
    this.gate = gates.defaultGate();
    this.router = router;
    this.copies = copies;
  }

  /**
   * A local copy needs no log identity: a node without quorum may have data only in its Raft log.
   */
  private Optional<Error> checkLog(CopyStoreRequest request) {
    BeginCopy begin = request.getBegin();
    boolean anyLog = begin.getLog().isEmpty() && begin.getLogIdentity().isEmpty();
    return !request.hasBegin() || (begin.getLocal() && anyLog)
        ? Optional.empty()
        : LogNames.isDefault(begin.getLog())
            ? gate.checkRead(begin.getLogIdentity())
            : Optional.of(Errors.noLog(begin.getLog()));
  }

  @Override
  public StreamObserver<CopyStoreRequest> copyStore(StreamObserver<CopyStoreResponse> responses) {
    ServerCallStreamObserver<CopyStoreResponse> caller =
        (ServerCallStreamObserver<CopyStoreResponse>) responses;
    caller.disableAutoRequest();
    CopyCall call = copies.open(new ObserverSink<>(caller), () -> caller.request(1));
    caller.request(1);
    return new StreamObserver<>() {
      @Override
      public void onNext(CopyStoreRequest request) {
        Optional<Error> refused = checkLog(request);
        if (refused.isPresent()) {
          call.cancelled();
          responses.onError(Statuses.of(refused.get()));
        } else {
          call.next(request);
        }
      }

      @Override
      public void onError(Throwable gone) {
        call.cancelled();
      }

      @Override
      public void onCompleted() {
        call.completed();
      }
    };
  }

  @Override
  public void noteBackup(NoteBackupRequest request, StreamObserver<NoteBackupResponse> responses) {
    Optional<Error> refused = gate.checkRead(request.getLogIdentity()).or(() -> check(request));
    if (refused.isPresent()) {
      responses.onError(Statuses.of(refused.get()));
      return;
    }
    UnaryAppend.start(
        Destination.DEFAULT,
        BackupRecords.note(request),
        (ServerCallStreamObserver<NoteBackupResponse>) responses,
        appended -> NoteBackupResponse.getDefaultInstance(),
        router);
  }

  private static Optional<Error> check(NoteBackupRequest request) {
    if (request.getLogIdentity().isEmpty()) {
      return Optional.of(Errors.invalid("log_identity", "log_identity is missing"));
    }
    return request.hasTaken() && Timestamps.isValid(request.getTaken())
        ? Optional.empty()
        : Optional.of(Errors.invalid("taken", "taken is missing, or outside the years 1 to 9999"));
  }
}
