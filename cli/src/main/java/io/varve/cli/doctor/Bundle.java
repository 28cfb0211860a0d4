package io.varve.cli.doctor;

import io.varve.client.internal.api.NodeReport;
import io.varve.config.Overrides;
import io.varve.files.PrivateFiles;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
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
 * A support bundle: a ZIP file of findings and node reports. It contains no events, source names or
 * secrets.
 */
public final class Bundle implements AutoCloseable {

  /** Total uncompressed limit; ample for ten nodes. */
  private static final int MAX_BYTES = 64 << 20;

  /** The user-info part of a URL. */
  private static final Pattern CREDENTIALS = Pattern.compile("(?<=//)[^/\\s@]*@");

  private final ZipOutputStream zip;
  private int left = MAX_BYTES;

  private Bundle(ZipOutputStream zip) {
    this.zip = zip;
  }

  /**
   * Creates the file.
   *
   * @throws IOException if it exists or cannot be written
   */
  public static Bundle create(Path file) throws IOException {
    return new Bundle(
        new ZipOutputStream(
            Channels.newOutputStream(
                PrivateFiles.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)),
            StandardCharsets.UTF_8));
  }

  /** Adds the findings, with configuration errors redacted. */
  public void findings(List<Finding> findings) throws IOException {
    add("findings.jsonl", lines(findings.stream().map(Finding::withoutQuotes).map(Finding::json)));
  }

  /** Adds each node's report and admin port responses. */
  public void nodes(Survey survey) throws IOException {
    for (SurveyedNode node : survey.nodes().values()) {
      String directory = "nodes/" + node.id() + "/";
      add(directory + "report.txt", node.report() + "\n");
      add(
          directory + "cluster.txt",
          lines(node.cluster().members().stream().map(String::valueOf)) + node.cluster() + "\n");
      if (node.admin().isPresent()) {
        AdminResponses admin = node.admin().get();
        add(directory + "live.txt", admin.live());
        add(directory + "ready.txt", admin.ready());
        add(directory + "metrics.txt", admin.metrics());
      }
    }
  }

  /** Adds a node's non-secret settings. */
  public void settings(Path file, Supplier<Overrides> overrides) throws IOException {
    add("settings.txt", RedactedSettings.of(file, overrides));
  }

  /** Adds a thread dump of a local node. */
  public void threads(NodeReport node) throws IOException, InterruptedException {
    add("threads.txt", ThreadDump.of(node));
  }

  /** Adds a text file, truncated at the bundle's size limit. */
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
