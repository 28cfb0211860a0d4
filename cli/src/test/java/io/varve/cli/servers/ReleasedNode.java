package io.varve.cli.servers;

import com.google.common.collect.Iterables;
import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.client.Share;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** A copy of the one-node cluster that {@code tests/released/store-single-node} saves. */
final class ReleasedNode implements AutoCloseable {
  static final String FIRST_KEY = "first.key";
  static final String ROTATED_KEY = "rotated.key";
  static final Share.Holder DEVICE = Share.withClient("0".repeat(43));
  private static final String SAMPLE = "single-node";

  /** The forms in which the release has saved the same state. */
  enum Form {
    /** In the store. */
    STOPPED,
    /** Mostly in the Raft log, which the node replays. */
    KILLED,
    /** In an encrypted backup. The data directory is empty until a restore. */
    BACKUP
  }

  private final Path sample;
  private final Form form;
  private final Path directory;
  private final CliNodes nodes;

  /** Unpacks the sample into {@code directory}. */
  ReleasedNode(Path set, Form form, Path directory) throws IOException {
    this.sample = set.resolve(SAMPLE);
    this.form = form;
    this.directory = directory;
    ReleasedFiles.unpack(saved("files.tar.xz"), directory);
    Path data = Files.createDirectories(unpacked(form.name().toLowerCase(Locale.ROOT)));
    this.nodes = new CliNodes(data, List.of("node-1"));
  }

  /** Returns the data sets that have this sample: those from 0.6 on. */
  static Stream<Path> sets() {
    return Releases.dataSets().stream().filter(set -> Files.exists(set.resolve(SAMPLE)));
  }

  /** Returns those of the sets that precede the newest. */
  static Stream<Path> olderSets() {
    return sets().filter(set -> !set.equals(Releases.newestDataSet()));
  }

  static Stream<Arguments> inEachForm(Path set) {
    return Stream.of(Form.values()).map(form -> Arguments.of(set, form));
  }

  /** Returns a file beside the sample's archive, which must not be changed. */
  Path saved(String name) {
    return sample.resolve(name);
  }

  /** Returns the format level at which the sample was written. That of 0.6 does not record it. */
  int formatLevel() throws IOException {
    Path cluster = saved("cluster.json");
    return Files.exists(cluster) ? ReleasedFiles.read(cluster).get("formatLevel").asInt() : 7;
  }

  Path unpacked(String name) {
    return directory.resolve(name);
  }

  /** Returns the directory of the node's RocksDB database. */
  Path store() {
    return Iterables.getOnlyElement(FileTrees.children(nodes.data(0).resolve("store")));
  }

  /** Runs a command on the encrypted backup target. */
  Cli.Result onBackups(String key, String... command) {
    List<String> arguments = new ArrayList<>(List.of(command));
    Collections.addAll(
        arguments, unpacked("encrypted").toString(), "--key-file=" + unpacked(key), "--json");
    return cli().run(arguments.toArray(String[]::new));
  }

  Cli.Result restore(String key, String... flags) {
    Stream<String> command = Stream.of("restore", "--config=" + nodes.config(0));
    return onBackups(key, Stream.concat(command, Stream.of(flags)).toArray(String[]::new));
  }

  /** Audits the stopped node's store, and reports the head of {@code log} there. */
  Cli.Result inspect(String log) {
    return new Cli().run("inspect", nodes.data(0).toString(), "--log", log, "--json");
  }

  void start() throws IOException {
    Instant opening = ReleasedFiles.openingTime(sample);
    // The clock must not precede the events that a restore has just recorded.
    nodes.setClock(
        form == Form.BACKUP ? Collections.max(List.of(Instant.now(), opening)) : opening);
    nodes.startAll();
  }

  /** Keeps the unfinished indexes as they were saved. */
  void startWithIndexJobPaused() throws IOException {
    nodes.pauseIndexJob();
    start();
  }

  void stop() {
    nodes.stop();
  }

  String address() {
    return nodes.addresses();
  }

  Cli cli() {
    return nodes.cli();
  }

  @Override
  public void close() {
    nodes.close();
  }
}
