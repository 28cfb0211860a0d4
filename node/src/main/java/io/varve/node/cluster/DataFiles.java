package io.varve.node.cluster;

import io.varve.node.config.ClusterConfig;
import io.varve.node.raft.RaftLogFiles;
import io.varve.node.scrub.ScrubTarget;
import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.SnapshotDirectory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Lists the files that a node scrubs, and how each kind is repaired. */
public final class DataFiles {

  private DataFiles() {}

  /** The store, its snapshots, and the closed files of the Raft log. */
  public static List<ScrubTarget> of(ClusterNode node, ClusterConfig config) {
    return List.of(
        target(
            node.reader()::files, (file, damage) -> node.damage().damaged(file.toString(), damage)),
        target(
            () -> inGroups(config, group -> SnapshotDirectory.files(group.resolve("sm"))),
            (file, damage) ->
                node.raft().ifPresent(member -> member.snapshots().onDamage(file, damage))),
        target(
            () ->
                inGroups(config, group -> new RaftLogFiles(group.resolve("current")).closedFiles()),
            // These entries are already applied; further snapshots let Ratis delete the file.
            (file, damage) -> node.raft().ifPresent(member -> member.snapshots().request())));
  }

  /** Ratis keeps a directory per group. There is one, except briefly after a disk loss. */
  private static List<CheckedFile> inGroups(
      ClusterConfig config, Function<Path, List<CheckedFile>> files) {
    List<CheckedFile> all = new ArrayList<>();
    for (Path group : FileTrees.children(config.raftDirectory())) {
      all.addAll(files.apply(group));
    }
    return all;
  }

  private static ScrubTarget target(
      Supplier<List<CheckedFile>> files, BiConsumer<Path, CorruptStoreException> onDamage) {
    return new ScrubTarget() {
      @Override
      public List<CheckedFile> files() {
        return files.get();
      }

      @Override
      public void onDamage(Path file, CorruptStoreException damage) {
        onDamage.accept(file, damage);
      }
    };
  }
}
