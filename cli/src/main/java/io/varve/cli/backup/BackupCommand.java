package io.varve.cli.backup;

import com.google.protobuf.Timestamp;
import io.grpc.StatusException;
import io.varve.backup.Backup;
import io.varve.backup.BackupCatalog;
import io.varve.backup.BackupNodes;
import io.varve.backup.BackupTarget;
import io.varve.backup.BackupWriter;
import io.varve.backup.Backups;
import io.varve.backup.BrokenBackupException;
import io.varve.backup.CopiedStore;
import io.varve.backup.Deletion;
import io.varve.backup.NodeStore;
import io.varve.backup.Retention;
import io.varve.backup.StoppedNodeStore;
import io.varve.backup.TargetFullException;
import io.varve.backup.TargetLease;
import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.MemberNames;
import io.varve.cli.command.Output;
import io.varve.cli.command.ProgressBar;
import io.varve.cli.command.UsageException;
import io.varve.cli.command.Version;
import io.varve.cli.text.Sizes;
import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.api.InternalClient;
import io.varve.client.internal.transport.Failure;
import io.varve.proto.v1.BackupServiceGrpc;
import io.varve.proto.v1.NoteBackupRequest;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.statemachine.StoreException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve backup}: copies a node's store to a backup target. */
@Command(
    name = "backup",
    sortOptions = false,
    description = {
      "Back up all data while the cluster keeps serving.",
      "Copies one node's store. Backups are incremental: only what the target lacks is"
          + " written."
    },
    footer = {
      "",
      "S3 credentials come from the environment: AWS_ACCESS_KEY_ID,"
          + " AWS_SECRET_ACCESS_KEY, AWS_REGION.",
      "Set AWS_ENDPOINT_URL for an S3-compatible store outside AWS.",
      "",
      "Examples:",
      "  varve backup /mnt/backups/varve --keep 7",
      "  varve backup s3://company-backups/varve --keep-days 30"
    })
public final class BackupCommand extends ClientCommand {

  private static final String ANOTHER_BACKUP =
      "another backup is being written, or was interrupted in the last ten minutes";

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
          "Delete older backups of this log, but keep those of the last N days. With"
              + " --keep, a backup is kept if either option keeps it.")
  private @Nullable Integer keepDays;

  @Option(
      names = "--from",
      paramLabel = "HOST:PORT",
      description =
          "Node to copy. Default: the node of the previous backup, else a follower, at its"
              + " advertised address.")
  private @Nullable String from;

  @Option(
      names = "--local",
      description =
          "If no majority responds, copy everything that the node has, including its Raft log.")
  private boolean local;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Back up the data directory of a stopped node offline, including its Raft log.")
  private @Nullable Path data;

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description = "With --data: directory for temporary files. Default: the data directory.")
  private @Nullable Path scratch;

  private final GlobalOptions globals;
  private final Console console;

  /** The latest earlier backup of the log being copied; empty if the copy is partial. */
  private Optional<Backup> latest = Optional.empty();

  private final List<String> pruned = new ArrayList<>();

  public BackupCommand(GlobalOptions globals, Console console) {
    super(globals, console);
    this.globals = globals;
    this.console = console;
  }

  @Override
  protected void check() {
    requirePositive("--keep", keep);
    requirePositive("--keep-days", keepDays);
    if (data != null && from != null) {
      throw new UsageException("--data and --from exclude each other");
    }
    if (data == null && scratch != null) {
      throw new UsageException("--scratch needs --data");
    }
  }

  private static void requirePositive(String option, @Nullable Integer value) {
    if (value != null && value < 1) {
      throw new UsageException(option + " must be 1 or more: " + value);
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    try (BackupTarget target = at.open(console)) {
      BackupWriter writer = new BackupWriter(target, new Version().getVersion()[0]);
      for (int attempt = 1; ; attempt++) {
        try {
          return backUp(client, target, writer, output);
        } catch (TargetFullException full) {
          if (attempt > 1 || !makeSpace(target, writer.uploads(), full, output)) {
            discard(writer, output);
            throw full;
          }
        }
      }
    } catch (IOException e) {
      throw at.failed(e);
    }
  }

  /**
   * Prunes as if the log's latest backup had just been taken, so that failing backups never age out
   * the existing ones. Keeps the uploads so far, for the retry. Returns whether that freed any
   * space.
   */
  private boolean makeSpace(
      BackupTarget target, Set<String> uploads, TargetFullException full, Output output)
      throws IOException {
    if (latest.isEmpty() || (keep == null && keepDays == null)) {
      return false;
    }
    output.remark("varve: the target is full, so it is pruned first: " + full.getMessage());
    try {
      // No new backup replaces the deleted ones yet, and there may never be one.
      new Backups(target).checkChunks(latest.get());
    } catch (BrokenBackupException broken) {
      output.remark("varve: nothing was pruned, because " + broken.getMessage());
      return false;
    }
    Optional<Deletion.Deleted> freed = deleteOld(target, latest.get(), uploads, output);
    freed.ifPresent(some -> output.remark("varve: " + describe(some)));
    return freed.filter(some -> some.bytes() > 0 || !some.backups().isEmpty()).isPresent();
  }

  private static String describe(Deletion.Deleted pruning) {
    String freed = "; " + Sizes.text(pruning.bytes()) + " freed";
    if (!pruning.backups().isEmpty()) {
      return "deleted the older backups " + pruning.backups() + freed;
    }
    return pruning.bytes() > 0
        ? "deleted files that no backup needs" + freed
        : "pruning freed nothing, because --keep or --keep-days keeps every backup of this log";
  }

  /** Frees the space of a backup that does not fit. Failing to do so must not hide that cause. */
  private static void discard(BackupWriter writer, Output output) {
    String remain = "varve: the files that this backup has uploaded remain in the target: ";
    try {
      Optional<Deletion.Deleted> deleted = writer.discardUploads();
      if (deleted.isEmpty()) {
        output.remark(
            remain + ANOTHER_BACKUP + ". 'varve backup delete' with --unused deletes them");
      } else if (deleted.get().bytes() > 0) {
        output.remark(
            "varve: the backup does not fit, so the %s that it had uploaded were deleted"
                .formatted(Sizes.text(deleted.get().bytes())));
      }
    } catch (IOException e) {
      output.remark(remain + e.getMessage());
    }
  }

  private ExitCode backUp(
      VarveClient client, BackupTarget target, BackupWriter writer, Output output)
      throws IOException, InterruptedException {
    // List first, so that an unusable target fails before it puts load on the cluster.
    BackupCatalog before =
        new Backups(target)
            .list(broken -> {
              if (broken instanceof BrokenBackupException.MissingKey) {
                throw CommandException.refused("no backup was made: " + broken.getMessage());
              }
              output.remark("varve: " + broken.getMessage());
            });
    if (at.isEncrypted() && before.all().isEmpty()) {
      output.remark(
          "Warning: this starts an encrypted target. A restore from a former target misses later"
              + " erasures and revocations, so delete it once you no longer need its backups.");
    }
    // Before the copy begins, because the node would discard it as idle.
    TargetLease.awaitDeletions(
        target,
        () ->
            output.remark(
                "varve: waiting for a deletion in the target; if it was killed, for up to ten minutes"));
    if (data == null) {
      return backUpAnyNode(client, target, writer, before, output);
    }
    Instant taken = Instant.now();
    try (CopiedStore store = stopped(data)) {
      return back(store, target, writer, before, taken, output);
    }
  }

  private CopiedStore stopped(Path directory) {
    try {
      return new StoppedNodeStore(directory, Optional.ofNullable(scratch));
    } catch (IOException | UncheckedIOException | StoreException e) {
      throw CommandException.invalid("cannot copy the node: " + e.getMessage(), "--data");
    }
  }

  private ExitCode backUpAnyNode(
      VarveClient client,
      BackupTarget target,
      BackupWriter writer,
      BackupCatalog before,
      Output output)
      throws IOException, InterruptedException {
    String last = before.lastWritten().map(Backup::node).orElse("");
    Iterator<String> untried =
        (from != null ? List.of(from) : addresses(client.describe(), last)).iterator();
    while (true) {
      Instant taken = Instant.now();
      try (CopiedStore store = running(client, untried)) {
        return back(store, target, writer, before, taken, output);
      } catch (BrokenBackupException.DamagedCopy e) {
        if (local || !untried.hasNext()) {
          throw e;
        }
        // The node may not repair itself until its daily scrub.
        output.remark("varve: " + e.getMessage() + ". Trying another node");
      }
    }
  }

  private CopiedStore running(VarveClient client, Iterator<String> untried) {
    VarveException failure = new UnavailableException("no node is available to back up", null);
    while (untried.hasNext()) {
      try {
        return NodeStore.begin(InternalClient.of(client).channel(untried.next()), local);
      } catch (VarveException e) {
        // Another node may be free, or run a release that supports backups.
        failure = e;
      } catch (IllegalArgumentException e) {
        throw new UsageException("--from: " + e.getMessage());
      }
    }
    throw failure;
  }

  /** Returns the nodes to try, best first. Behind a tunnel only {@code --target} is reachable. */
  private List<String> addresses(ClusterDescription cluster, String last) {
    return MemberNames.unknown(cluster).isPresent()
        ? Stream.of(globals.target(console.environment()).split(",")).map(String::strip).toList()
        : BackupNodes.order(cluster, last).stream().map(Member::clientAddress).toList();
  }

  private ExitCode back(
      CopiedStore store,
      BackupTarget target,
      BackupWriter writer,
      BackupCatalog before,
      Instant taken,
      Output output)
      throws IOException, InterruptedException {
    StoreCopy copy = store.description();
    boolean whole = copy.getLacks().isEmpty();
    latest = whole ? before.latestOf(copy) : Optional.empty();
    long bytes = copy.getFilesList().stream().mapToLong(StoreFile::getBytes).sum();
    ProgressBar progress = new ProgressBar(output, "MiB").alsoInLogs();
    BackupWriter.Written written;
    try {
      written = writer.write(store, before, taken, progress.ofBytes(bytes));
    } finally {
      progress.clear();
    }
    nameOtherHistories(
        new Backups(target).adding(written.backup(), before), written.backup(), output);
    // Without a majority nothing can be appended.
    if (store instanceof NodeStore running && !copy.getSalvaged()) {
      note(running, written.backup(), output);
    }
    try {
      if (whole) {
        deleteOld(target, written.backup(), Set.of(), output);
      }
    } finally {
      report(written, copy.getLacks(), pruned, progress.seconds(), output);
    }
    return whole ? ExitCode.DONE : ExitCode.REFUSED;
  }

  /**
   * Warns of other histories: a node on an empty disk may have founded a new log unnoticed, and a
   * restore does not choose between forks.
   */
  private static void nameOtherHistories(BackupCatalog catalog, Backup made, Output output) {
    Map<Boolean, List<Backup>> byRelation =
        catalog.newestOfEachHistory().stream()
            .filter(other -> !other.logIdentity().equals(made.logIdentity()))
            .collect(Collectors.partitioningBy(other -> catalog.areRelated(other, made)));
    List<Backup> forks = byRelation.get(true);
    List<Backup> unrelated = byRelation.get(false);
    if (!forks.isEmpty()) {
      output.remark(
          "varve: the target also holds forks of this history: "
              + BackupText.withLogs(forks)
              + ". Restores need --backup until 'varve backup delete --log' removes the abandoned ones");
    }
    if (!unrelated.isEmpty()) {
      output.remark(
          "varve: this is the log "
              + made.logIdentity()
              + ", and the target holds backups of another: "
              + BackupText.withLogs(unrelated)
              + ". If that is unexpected, the cluster has lost its data; else 'varve backup delete' removes them");
    }
  }

  /** Records the backup in the cluster. The backup is valid even if this fails. */
  private void note(NodeStore source, Backup backup, Output output) throws InterruptedException {
    StoreCopy copy = source.description();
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
      var _ =
          BackupServiceGrpc.newBlockingV2Stub(source.node())
              .withDeadlineAfter(globals.deadline().toNanos(), TimeUnit.NANOSECONDS)
              .noteBackup(request);
    } catch (StatusException e) {
      output.remark(
          "varve: the backup is complete, but the cluster could not record it: "
              + Failure.exceptionOf(e).getMessage()
              + ". Its metrics and 'varve erase status' miss this backup until you take another");
    }
  }

  private Optional<Deletion.Deleted> deleteOld(
      BackupTarget target, Backup backup, Set<String> spared, Output output) throws IOException {
    if (keep == null && keepDays == null) {
      return Optional.empty();
    }
    Retention retention =
        new Retention(keep == null ? 1 : keep, Optional.ofNullable(keepDays).map(Duration::ofDays));
    Optional<Deletion.Deleted> deleted = retention.apply(target, backup, spared);
    deleted.ifPresent(some -> pruned.addAll(some.backups()));
    if (deleted.isEmpty()) {
      output.remark("varve: nothing was deleted, since " + ANOTHER_BACKUP);
    }
    return deleted;
  }

  private static void report(
      BackupWriter.Written written,
      String lacks,
      List<String> gone,
      double seconds,
      Output output) {
    Backup backup = written.backup();
    output.result(
        out -> {
          out.writeStringProperty("outcome", lacks.isEmpty() ? "complete" : "partial");
          if (!lacks.isEmpty()) {
            out.writeStringProperty("lacks", lacks);
          }
          BackupText.write(backup, out);
          out.writeNumberProperty("copiedBytes", written.copied());
          out.writeNumberProperty("seconds", Math.round(seconds * 1e3) / 1e3);
          out.writeArrayPropertyStart("deleted");
          for (String name : gone) {
            out.writeString(name);
          }
          out.writeEndArray();
        },
        String.format(
            Locale.ROOT,
            "backup %s of node %s is %s: %s, of which %s are new, in %.1f s%s%s",
            backup.name(),
            backup.node(),
            lacks.isEmpty() ? "complete" : "PARTIAL, as " + lacks,
            Sizes.text(backup.bytes()),
            Sizes.text(written.copied()),
            seconds,
            gone.isEmpty() ? "" : "; deleted " + gone.size() + " older",
            BackupText.unconfirmed(backup)));
  }
}
