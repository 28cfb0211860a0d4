package io.varve.node.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metrics.Metrics;
import io.varve.node.scheduling.Time;
import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests scrub passes over a few files. */
@Timeout(60)
class ScrubTest {

  private static final long FAST = 1L << 40;

  @TempDir private Path directory;
  private final List<CheckedFile> files = new ArrayList<>();
  private final List<String> checked = Collections.synchronizedList(new ArrayList<>());
  private final List<String> damaged = Collections.synchronizedList(new ArrayList<>());
  private final AtomicBoolean mayRead = new AtomicBoolean(true);
  private Scrub scrub;

  @AfterEach
  void close() {
    scrub.close();
  }

  private void start(long bytesPerSecond) {
    ScrubTarget target =
        new ScrubTarget() {
          @Override
          public List<CheckedFile> files() {
            return List.copyOf(files);
          }

          @Override
          public void onDamage(Path file, CorruptStoreException damage) {
            damaged.add(file.getFileName().toString());
          }
        };
    scrub =
        Scrub.start(
            List.of(target),
            bytesPerSecond,
            directory.resolve("progress"),
            mayRead::get,
            Time.SYSTEM);
  }

  /** A file that records each read. */
  private record Watched(FileChecksum file, List<String> checked) implements CheckedFile {
    @Override
    public Path path() {
      return file.path();
    }

    @Override
    public void check(LongConsumer onRead) throws IOException {
      checked.add(path().getFileName().toString());
      file.check(onRead);
    }
  }

  /** Adds a file that was modified {@code minutesAgo}. */
  private FileChecksum file(String name, int minutesAgo) throws IOException {
    FileChecksum file =
        FileChecksum.of(
            Files.write(directory.resolve(name), name.getBytes(StandardCharsets.UTF_8)));
    Files.setLastModifiedTime(
        file.path(),
        FileTime.fromMillis(System.currentTimeMillis() - TimeUnit.MINUTES.toMillis(minutesAgo)));
    files.add(new Watched(file, checked));
    return file;
  }

  private double metric(String name) {
    Metrics metrics = new Metrics();
    scrub.measure(metrics);
    return metrics
        .text()
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
        .findFirst()
        .orElseThrow();
  }

  private void awaitPass() {
    Eventually.holds("a whole pass", () -> metric("varve_scrub_last_pass_time_seconds") > 0);
  }

  @Test
  void passChecksFilesOldestFirstAndReportsCorruption() throws IOException {
    file("middle", 2);
    file("oldest", 3);
    FileChecksum newest = file("newest", 1);
    Files.write(newest.path(), "newesT".getBytes(StandardCharsets.UTF_8));
    Files.delete(file("gone", 4).path());

    start(FAST);
    awaitPass();

    assertThat(damaged).containsExactly("newest");
    // The corrupt file is checked twice.
    assertThat(checked).containsExactly("oldest", "middle", "newest", "newest");
    assertThat(metric("varve_scrub_damaged_files_total")).isEqualTo(1);
    assertThat(metric("varve_scrub_read_bytes_total")).isEqualTo(6 + 6 + 6 + 6);
    assertThat(metric("varve_scrub_last_pass_time_seconds"))
        .isBetween(System.currentTimeMillis() / 1e3 - 60, System.currentTimeMillis() / 1e3);
  }

  @Tag("integration")
  @Test
  void fileThatPassesRecheckIsNotReported() throws IOException {
    FileChecksum file = file("file", 1);
    AtomicInteger checks = new AtomicInteger();
    files.set(
        0,
        new CheckedFile() {
          @Override
          public Path path() {
            return file.path();
          }

          @Override
          public void check(LongConsumer onRead) {
            if (checks.incrementAndGet() == 1) {
              throw new CorruptStoreException("cut short: it is being deleted");
            }
          }
        });

    start(FAST);
    awaitPass();

    assertThat(checks).hasValue(2);
    assertThat(damaged).isEmpty();
  }

  @Tag("integration")
  @Test
  void linksToOneFileAreReadOnce() throws IOException {
    FileChecksum file = file("file", 1);
    files.clear();
    Path link = Files.createLink(directory.resolve("link"), file.path());
    files.add(file);
    files.add(new FileChecksum(link, file.bytes(), file.crc32c()));
    files.add(new FileChecksum(link, file.bytes(), file.crc32c() + 1));

    start(FAST);
    awaitPass();

    // The third expects another checksum, so it is read too, and again to confirm the mismatch.
    assertThat(metric("varve_scrub_read_bytes_total")).isEqualTo(3.0 * file.bytes());
    assertThat(damaged).containsExactly("link");
  }

  @Test
  void interruptedPassResumesAfterRestart() throws IOException {
    file("first", 4);
    file("second", 3);
    CountDownLatch reached = new CountDownLatch(1);
    FileChecksum third = file("third", 2);
    files.set(
        2,
        new CheckedFile() {
          @Override
          public Path path() {
            return third.path();
          }

          @Override
          public void check(LongConsumer onRead) {
            reached.countDown();
            while (true) {
              onRead.accept(1 << 10);
            }
          }
        });
    start(1 << 20);
    Eventually.holds("the third file", () -> reached.getCount() == 0);
    scrub.close();
    assertThat(checked).containsExactly("first", "second");
    assertThat(metric("varve_scrub_last_pass_time_seconds")).isZero();
    checked.clear();
    files.set(2, new Watched(third, checked));
    file("fourth", 1);

    start(FAST);
    awaitPass();

    // Resumes at the last finished file, because others may share its modification time.
    assertThat(checked).containsExactly("second", "third", "fourth");

    // The next pass is not due.
    scrub.close();
    checked.clear();
    start(FAST);
    assertThat(metric("varve_scrub_last_pass_time_seconds")).isPositive();
    scrub.close();
    assertThat(checked).isEmpty();
  }

  @Tag("integration")
  @Test
  void passWaitsUntilReadingIsAllowed() throws IOException {
    file("file", 1);
    mayRead.set(false);
    AtomicInteger asked = new AtomicInteger();
    scrub =
        Scrub.start(
            List.of(),
            FAST,
            directory.resolve("progress"),
            () -> {
              asked.incrementAndGet();
              return mayRead.get();
            },
            Time.SYSTEM);
    Eventually.holds("it to ask twice", () -> asked.get() > 1);
    assertThat(metric("varve_scrub_last_pass_time_seconds")).isZero();

    mayRead.set(true);

    awaitPass();
  }

  @Test
  void readsAreRateLimited() throws IOException {
    byte[] bytes = new byte[1 << 20];
    files.add(FileChecksum.of(Files.write(directory.resolve("file"), bytes)));
    long started = System.nanoTime();

    start(2 << 20);
    awaitPass();

    assertThat(System.nanoTime() - started)
        .isGreaterThanOrEqualTo(TimeUnit.MILLISECONDS.toNanos(350));
  }

  @Test
  void malformedProgressFileRestartsPass() throws IOException {
    file("file", 1);
    Files.writeString(directory.resolve("progress"), "begun=x");

    start(FAST);
    awaitPass();

    assertThat(checked).containsExactly("file");
  }
}
