package io.varve.cli.backup;

import com.google.protobuf.Timestamp;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.varve.backup.Backup;
import io.varve.backup.BackupNodes;
import io.varve.backup.BackupTarget;
import io.varve.backup.BackupWriter;
import io.varve.backup.Backups;
import io.varve.backup.NodeStore;
import io.varve.backup.Retention;
import io.varve.backup.Revocations;
import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.Progress;
import io.varve.cli.command.UsageException;
import io.varve.cli.command.Version;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.NodeCalls;
import io.varve.proto.v1.BackupServiceGrpc;
import io.varve.proto.v1.BeginCopy;
import io.varve.proto.v1.NoteBackupRequest;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve backup}: everything that the cluster has, in a place of its own. */
@Command(
    name = "backup",
    sortOptions = false,
    description = {
      "Back up the log with everything in it, while the cluster serves.",
      "One node's store is copied; only what the target does not hold yet is written to it."
    },
    footer = {
      "",
      "Keys for S3 come from the environment: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY,"
          + " AWS_REGION;",
      "AWS_ENDPOINT_URL is the address of a store that is not AWS's.",
      "",
      "Examples:",
      "  varve backup /mnt/backups/varve --keep 7",
      "  varve backup s3://company-backups/varve --keep-days 30"
    })
public final class BackupCommand extends ClientCommand {

  private static final int MIB = 1 << 20;

  @Mixin private final BackupTargetOptions at = new BackupTargetOptions();

  @Option(
      names = "--keep",
      paramLabel = "N",
      description = "Delete older backups of this log, but keep the N newest.")
  private @Nullable Integer keep;

  @Option(
      names = "--keep-days",
      paramLabel = "N",
      description =
          "Delete older backups of this log, but keep those of the last N days. With --keep, a"
              + " backup stays if either says so.")
  private @Nullable Integer keepDays;

  @Option(
      names = "--from",
      paramLabel = "HOST:PORT",
      description =
          "Copy the store of this node. Default: of the node that the last backup is of, else of a"
              + " follower, at its own address as the cluster names it.")
  private @Nullable String from;

  @Option(
      names = "--local",
      description =
          "Copy what that node has, without asking the leader for the newest events: for a cluster"
              + " that has lost its majority.")
  private boolean local;

  private final GlobalOptions globals;
  private final Console console;

  public BackupCommand(GlobalOptions globals, Console console) {
    super(globals, console);
    this.globals = globals;
    this.console = console;
  }

  @Override
  protected void check() {
    requirePositive("--keep", keep);
    requirePositive("--keep-days", keepDays);
  }

  private static void requirePositive(String option, @Nullable Integer value) {
    if (value != null && value < 1) {
      throw new UsageException(option + " must be 1 or more: " + value);
    }
  }

  /** A node's store, and the connection it came over. */
  private record Source(NodeStore store, Channel node) implements AutoCloseable {
    @Override
    public void close() {
      store.close();
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    try (BackupTarget target = at.open(console.environment())) {
      // First, so that a target that is of no use costs the cluster nothing.
      Optional<Backup> last =
          new Backups(target).newest(broken -> output.remark("varve: " + broken.getMessage()));
      Instant taken = Instant.now();
      try (Source source = source(client, last.map(Backup::node).orElse(""))) {
        back(source, target, taken, output);
      }
      return ExitCode.DONE;
    } catch (IOException e) {
      throw at.failed(e);
    }
  }

  private Source source(VarveClient client, String last) {
    List<String> addresses =
        from != null
            ? List.of(from)
            : BackupNodes.order(client.describe(), last).stream()
                .map(Member::clientAddress)
                .toList();
    VarveException failure = new UnavailableException("no node can hand out its store now", null);
    for (String address : addresses) {
      try {
        Channel node = NodeCalls.channel(client, address);
        return new Source(
            NodeStore.begin(node, BeginCopy.newBuilder().setLocal(local).build()), node);
      } catch (VarveException e) {
        // Another may be free, or of a release that has backups.
        failure = e;
      } catch (IllegalArgumentException e) {
        throw new UsageException("--from: " + e.getMessage());
      }
    }
    throw failure;
  }

  private void back(Source source, BackupTarget target, Instant taken, Output output)
      throws IOException, InterruptedException {
    // First, so that no backup is newer than the revocations beside it.
    new Revocations(target, source.store().logIdentity()).copyFrom(source.node());
    long bytes =
        source.store().description().getFilesList().stream().mapToLong(StoreFile::getBytes).sum();
    Progress progress = new Progress(output, "MiB");
    AtomicLong done = new AtomicLong();
    BackupWriter.Written written;
    try {
      written =
          new BackupWriter(target, new Version().getVersion()[0])
              .write(
                  source.store(),
                  taken,
                  more -> {
                    long now = done.addAndGet(more);
                    progress.show(now / MIB, (double) now / bytes);
                  });
    } finally {
      progress.clear();
    }
    note(source, written.backup(), output);
    Optional<Retention.Deleted> deleted = Optional.empty();
    try {
      deleted = deleteOld(target, written.backup(), output);
    } finally {
      report(written, deleted, progress.seconds(), output);
    }
  }

  /** The backup is good without, but nobody would know. */
  private void note(Source source, Backup backup, Output output) throws InterruptedException {
    StoreCopy copy = source.store().description();
    Instant taken = backup.taken();
    NoteBackupRequest request =
        NoteBackupRequest.newBuilder()
            .setLogIdentity(copy.getLogIdentity())
            .setHead(copy.getHead())
            .setTaken(
                Timestamp.newBuilder().setSeconds(taken.getEpochSecond()).setNanos(taken.getNano()))
            .setBytes(backup.bytes())
            .setNodeId(copy.getNodeId())
            .build();
    try {
      var unused =
          BackupServiceGrpc.newBlockingV2Stub(source.node())
              .withDeadlineAfter(globals.deadline().toNanos(), TimeUnit.NANOSECONDS)
              .noteBackup(request);
    } catch (StatusException e) {
      output.remark(
          "varve: the backup is complete, but the cluster could not take note of it: "
              + NodeCalls.exception(e).getMessage());
    }
  }

  private Optional<Retention.Deleted> deleteOld(BackupTarget target, Backup backup, Output output)
      throws IOException {
    if (keep == null && keepDays == null) {
      return Optional.empty();
    }
    Retention retention =
        new Retention(keep == null ? 1 : keep, Optional.ofNullable(keepDays).map(Duration::ofDays));
    Optional<Retention.Deleted> deleted =
        retention.apply(target, backup.logIdentity(), backup.taken());
    if (deleted.isEmpty()) {
      output.remark("varve: nothing was deleted, since another backup is being written");
    }
    return deleted;
  }

  private static void report(
      BackupWriter.Written written,
      Optional<Retention.Deleted> deleted,
      double seconds,
      Output output) {
    Backup backup = written.backup();
    List<String> gone = deleted.map(Retention.Deleted::backups).orElse(List.of());
    output.result(
        out -> {
          out.writeStringField("outcome", "complete");
          BackupText.write(backup, out);
          out.writeNumberField("copiedBytes", written.copied());
          out.writeNumberField("seconds", Math.round(seconds * 1e3) / 1e3);
          out.writeArrayFieldStart("deleted");
          for (String name : gone) {
            out.writeString(name);
          }
          out.writeEndArray();
        },
        String.format(
            Locale.ROOT,
            "backup %s of node %s is complete: %s, of which %s are new, in %.1f s%s",
            backup.name(),
            backup.node(),
            BackupText.size(backup.bytes()),
            BackupText.size(written.copied()),
            seconds,
            gone.isEmpty() ? "" : "; deleted " + gone.size() + " older"));
  }
}
