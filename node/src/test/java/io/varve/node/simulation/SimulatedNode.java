package io.varve.node.simulation;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.node.membership.Replicator;
import io.varve.node.pipeline.PipelineOptions;
import io.varve.node.pipeline.SteppedPipeline;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.AppendSession;
import io.varve.node.routing.Destination;
import io.varve.node.routing.Forwarding;
import io.varve.node.routing.RoutingOptions;
import io.varve.node.wire.Errors;
import io.varve.proto.features.Feature;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.GetHeadResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.Member;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A node's append path, from API to Raft, as a process that can be killed and restarted. */
public final class SimulatedNode {

  private static final ByteString LOG_IDENTITY = ByteString.copyFromUtf8("simulated-log-16");
  private static final Metadata.Key<String> LEADER =
      Metadata.Key.of("varve-leader", Metadata.ASCII_STRING_MARSHALLER);

  private final String id;
  private final List<String> members;
  private final VirtualTime time;
  private final SimulatedNetwork network;
  private final ModelRaft raft;
  private final UnaryOperator<Replicator> between;
  private @Nullable Life life;
  private boolean endsStreamsAtFirstTimeout;
  private boolean pipelineHangs;
  private int responses;

  /**
   * Creates a stopped node.
   *
   * @param id its id, also its address
   * @param between wraps the replicator, for example to seed a bug
   */
  public SimulatedNode(
      String id,
      List<String> members,
      VirtualTime time,
      SimulatedNetwork network,
      ModelRaft raft,
      UnaryOperator<Replicator> between) {
    this.id = id;
    this.members = List.copyOf(members);
    this.time = time;
    this.network = network;
    this.raft = raft;
    this.between = between;
  }

  /** Once an append times out, all behind it are unknown too. */
  public void endStreamsAtFirstTimeout() {
    endsStreamsAtFirstTimeout = true;
  }

  /** Blocks the pipeline's thread for good, as a read from a hung disk does. */
  public void hangPipeline() {
    pipelineHangs = true;
  }

  /** How many appends it has answered. */
  public int responses() {
    return responses;
  }

  /** Whether its process runs. */
  public boolean isRunning() {
    return life != null;
  }

  /** Starts its process. */
  public void start() {
    Life started = new Life();
    life = started;
    raft.start(id);
    network.listen(id, started);
  }

  /** Kills its process. */
  public void kill() {
    life = null;
    raft.stop(id);
    network.kill(id);
  }

  /** One incarnation of the process. Killing it discards its pending tasks. */
  private final class Life implements SimulatedNetwork.Server {
    private final AppendRouter router;

    Life() {
      Replicator replicator = between.apply(raft.of(id));
      PipelineOptions options =
          PipelineOptions.builder()
              .clock(() -> Instant.EPOCH)
              .time(time::nanoTime)
              .saltSeeds(() -> new byte[16])
              .build();
      SteppedPipeline pipeline = new SteppedPipeline(replicator, options, this::onPipelineThread);
      this.router =
          new AppendRouter(
              id,
              replicator,
              pipeline::submit,
              Optional::of,
              () -> LOG_IDENTITY,
              address -> network.channel(id, address),
              RoutingOptions.defaults(),
              time::nanoTime,
              (delay, task) -> later(delay.toNanos(), task));
    }

    private void onPipelineThread(long nanos, Runnable task) {
      later(
          nanos,
          () -> {
            if (!pipelineHangs) {
              task.run();
            }
          });
    }

    private void later(long nanos, Runnable task) {
      time.in(
          nanos,
          () -> {
            if (life == this) {
              task.run();
            }
          });
    }

    @Override
    public SimulatedNetwork.Inbound begin(
        String method, Metadata headers, SimulatedNetwork.Outbound answers) {
      if (method.equals(LogServiceGrpc.getAppendStreamMethod().getFullMethodName())) {
        return new Stream(headers, answers);
      }
      if (method.equals(LogServiceGrpc.getGetHeadMethod().getFullMethodName())) {
        return answering(
            answers,
            GetHeadResponse.newBuilder()
                .setLogIdentity(LOG_IDENTITY)
                .setHead(raft.log().events().size())
                .build());
      }
      if (method.equals(ClusterServiceGrpc.getDescribeMethod().getFullMethodName())) {
        return answering(answers, describe());
      }
      throw new IllegalArgumentException(method);
    }

    private DescribeResponse describe() {
      DescribeResponse.Builder response = DescribeResponse.newBuilder().setNodeId(id);
      router.leader().ifPresent(leader -> response.setLeaderId(leader.id()));
      for (String member : members) {
        response.addMembers(
            Member.newBuilder()
                .setId(member)
                .setClientAddress(member)
                .setReachable(network.reaches(id, member)));
      }
      return response.build();
    }

    private Metadata leaderHeaders() {
      Metadata headers = new Metadata();
      router.leader().ifPresent(leader -> headers.put(LEADER, leader.address()));
      return headers;
    }

    private SimulatedNetwork.Inbound answering(
        SimulatedNetwork.Outbound answers, MessageLite response) {
      return new SimulatedNetwork.Inbound() {
        @Override
        public void message(byte[] request) {
          if (life == Life.this) {
            answers.headers(leaderHeaders());
            answers.message(response.toByteArray());
            answers.close(Status.OK, leaderHeaders());
          }
        }

        @Override
        public void halfClosed() {}

        @Override
        public void cancelled() {}
      };
    }

    /** An AppendStream. */
    private final class Stream implements SimulatedNetwork.Inbound, AppendSession.Sink {
      private final SimulatedNetwork.Outbound answers;
      private final AppendSession session;
      private final boolean frames;
      private boolean headersSent;
      private int taken;
      private int answered;
      private AppendStreamResponse.@Nullable Builder gathered;

      Stream(Metadata headers, SimulatedNetwork.Outbound answers) {
        this.answers = answers;
        // The first member simulates a release without frame support.
        this.frames = Feature.FRAMES.isAnnouncedIn(headers) && !id.equals(members.get(0));
        this.session = router.open(this, headers.containsKey(Forwarding.FORWARDED), 1_024);
      }

      @Override
      public void message(byte[] request) {
        if (life != Life.this) {
          return;
        }
        AppendStreamRequest parsed;
        try {
          parsed = AppendStreamRequest.parseFrom(request);
        } catch (InvalidProtocolBufferException e) {
          throw new UncheckedIOException(e);
        }
        session.together(() -> {
          take(parsed.getAppend(), parsed.getTimeoutMillis());
          if (frames) {
            parsed
                .getFurtherList()
                .forEach(next -> take(next.getAppend(), next.getTimeoutMillis()));
          }
        });
      }

      private void take(Append append, int millis) {
        session.append(
            Destination.DEFAULT, append, time.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis));
        int index = taken++;
        if (endsStreamsAtFirstTimeout) {
          later(TimeUnit.MILLISECONDS.toNanos(millis), () -> endIfUnanswered(index));
        }
      }

      private void endIfUnanswered(int index) {
        if (index < answered) {
          return;
        }
        session.cancel();
        Error unknown = Errors.of(ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN, "the deadline passed");
        while (answered < taken) {
          answer(AppendStreamResponse.newBuilder().setError(unknown).build(), 0);
        }
        flush();
        ended();
      }

      @Override
      public void halfClosed() {
        if (life == Life.this) {
          session.finish();
        }
      }

      @Override
      public void cancelled() {
        if (life == Life.this) {
          session.cancel();
        }
      }

      @Override
      public void answer(AppendStreamResponse response, int appendBytes) {
        answered++;
        responses++;
        if (!headersSent) {
          headersSent = true;
          answers.headers(frames ? Feature.announceAll(leaderHeaders()) : leaderHeaders());
        }
        if (gathered == null) {
          gathered = response.toBuilder();
        } else {
          gathered.addFurther(response);
        }
        if (!frames) {
          flush();
        }
      }

      @Override
      public void flush() {
        if (gathered != null) {
          answers.message(gathered.build().toByteArray());
          gathered = null;
        }
      }

      @Override
      public void ended() {
        answers.close(Status.OK, leaderHeaders());
      }

      @Override
      public void failed() {
        answers.close(Status.INTERNAL, leaderHeaders());
      }
    }
  }
}
