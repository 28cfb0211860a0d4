package io.varve.cli.doctor;

import io.varve.client.NodeReport;
import io.varve.node.config.Overrides;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * A file for somebody who is asked for help: what was found, and what the nodes say of themselves.
 * It holds no event, no name of a source and no secret.
 */
public final class Bundle implements AutoCloseable {

  /** Of everything together, before it is compressed: what ten nodes say, and to spare. */
  private static final int MAX_BYTES = 64 << 20;

  /** Who somebody is to a server, in its address. */
  private static final Pattern CREDENTIALS = Pattern.compile("(?<=//)[^/\\s@]*@");

  private final ZipOutputStream zip;
  private int left = MAX_BYTES;

  private Bundle(ZipOutputStream zip) {
    this.zip = zip;
  }

  /**
   * Begins a file, which must not be there.
   *
   * @throws IOException if it cannot be written
   */
  public static Bundle create(Path file) throws IOException {
    return new Bundle(
        new ZipOutputStream(
            Files.newOutputStream(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            StandardCharsets.UTF_8));
  }

  /** What was found; of a configuration that was refused, only that it was. */
  public void findings(List<Finding> findings) throws IOException {
    add("findings.jsonl", lines(findings.stream().map(Finding::withoutQuotes).map(Finding::json)));
  }

  /** What the nodes and their admin ports said. */
  public void nodes(Survey survey) throws IOException {
    for (NodeSight node : survey.nodes().values()) {
      String directory = "nodes/" + node.id() + "/";
      add(directory + "report.txt", node.report() + "\n");
      add(
          directory + "cluster.txt",
          lines(node.cluster().members().stream().map(String::valueOf)) + node.cluster() + "\n");
      if (node.admin().isPresent()) {
        AdminAnswers admin = node.admin().get();
        add(directory + "live.txt", admin.live());
        add(directory + "ready.txt", admin.ready());
        add(directory + "metrics.txt", admin.metrics());
      }
    }
  }

  /** A node's settings that anybody may see. */
  public void settings(Path file, Supplier<Overrides> overrides) throws IOException {
    add("settings.txt", OpenSettings.of(file, overrides));
  }

  /** What the threads of a node on this machine do. */
  public void threads(NodeReport node) throws IOException, InterruptedException {
    add("threads.txt", ThreadDump.of(node));
  }

  /** A text of the caller's, cut off where the file would become too large. */
  public void add(String name, String text) throws IOException {
    byte[] bytes = CREDENTIALS.matcher(text).replaceAll("").getBytes(StandardCharsets.UTF_8);
    int length = Math.min(left, bytes.length);
    left -= length;
    zip.putNextEntry(new ZipEntry(name));
    zip.write(bytes, 0, length);
    zip.closeEntry();
  }

  private static String lines(Stream<String> lines) {
    return lines.map(line -> line + "\n").collect(Collectors.joining());
  }

  @Override
  public void close() throws IOException {
    zip.close();
  }
}
