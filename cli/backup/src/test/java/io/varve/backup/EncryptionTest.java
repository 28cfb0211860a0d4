package io.varve.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.ObjectMapper;

class EncryptionTest {
  private final BackupKeys keys = BackupKeys.generate();

  @TempDir Path root;
  @AutoClose private SmallStore store;
  private CopiedStore copy;
  private BackupTarget storage;
  private int backups;

  @BeforeEach
  void fillStore() throws IOException {
    store = new SmallStore(root, "n1", "0123456789abcdef");
    store.append(20);
    copy = store.copy();
    storage = new DirectoryTarget(root.resolve("target"));
  }

  private BackupTarget open(BackupKeys with) throws IOException {
    return TargetEncryption.open(storage, Optional.of(with));
  }

  private BackupWriter.Written backUp(BackupTarget target)
      throws IOException, InterruptedException {
    return SmallStore.backUp(copy, target, Instant.ofEpochSecond(backups++));
  }

  private void restore(BackupTarget target, Backup backup) throws IOException {
    new Backups(target).materialise(backup, Files.createTempDirectory(root, "out"), bytes -> {});
  }

  @Test
  void rotationKeepsBackupsIncrementalAndPrunable() throws Exception {
    Backup first = backUp(open(keys)).backup();
    BackupTarget rotated = open(keys.rotate());
    assertThat(backUp(rotated).copied()).isZero();
    restore(rotated, first);
    assertThatThrownBy(() -> open(keys)).hasMessageContaining("which the key file lacks");

    store.append(20);
    copy = store.copy();
    Backup last = backUp(rotated).backup();
    storage.write("partial/" + UUID.randomUUID(), new byte[1]);
    int chunks = rotated.list("files").size();
    assertThat(new Retention(1, Optional.empty()).apply(rotated, last).orElseThrow().backups())
        .hasSize(2);

    assertThat(rotated.list("files")).hasSizeLessThan(chunks);
    assertThat(storage.list("partial")).isEmpty();
    restore(rotated, last);
  }

  @Test
  void plainBackupIntoAnyFolderLeavesTheTargetIntact() throws Exception {
    Backup backup = backUp(open(keys)).backup();

    for (Path child : FileTrees.children(root.resolve("target"))) {
      if (Files.isDirectory(child)) {
        backUp(new DirectoryTarget(child));
      }
    }

    restore(open(keys), backup);
  }

  @Test
  void leaseIsNotStagedWhereADeletionRemovesIt() throws Exception {
    TargetLease.writing(open(keys)).close();

    assertThat(root.resolve("target/partial")).doesNotExist();
  }

  @Test
  void leaseNeedsNoDiskSpace() throws Exception {
    try (TargetLease lease = TargetLease.deleting(open(keys), InstantSource.system())) {
      lease.renew();

      assertThat(storage.list("encrypted-marks"))
          .extracting(BackupTarget.Item::bytes)
          .containsExactly(0L);
    }
  }

  @Test
  void formerKeyRestoresItsBackupsWithoutTheLostKeysMarker() throws Exception {
    Backup first = backUp(open(keys)).backup();
    BackupKeys lost = keys.rotate();
    Backup second = backUp(open(lost)).backup();

    storage.delete(List.of("encrypted-keys/" + lost.primaryId()));

    restore(open(keys), first);
    assertThatThrownBy(() -> restore(open(keys), second))
        .hasMessageContaining("needs the key " + lost.primaryId());
  }

  @Test
  void backupDoesNotReuseChunksOfALostKey() throws Exception {
    backUp(open(keys));
    store.append(20);
    copy = store.copy();
    BackupKeys lost = keys.rotate();
    Backup second = backUp(open(lost)).backup();
    open(lost).delete(List.of("keys/" + lost.primaryId(), Backups.manifest(second.name())));

    Backup third = backUp(open(keys)).backup();

    restore(open(keys), third);
    open(keys).delete(List.of(Backups.manifest(third.name())));
    assertThat(backUp(open(keys)).copied()).as("with unreferenced chunks of its own key").isZero();
  }

  @Test
  void backupSucceedsWithArchivedKeyMarker() throws Exception {
    BackupTarget directory = storage;
    Set<String> archived = ConcurrentHashMap.newKeySet();
    storage =
        new BackupTarget() {
          @Override
          public List<Item> list(String folder) throws IOException {
            return directory.list(folder).stream()
                .map(item ->
                    new Item(
                        item.name(), item.bytes(), item.modified(), archived.contains(item.name())))
                .toList();
          }

          @Override
          public byte[] read(String name) throws IOException {
            if (archived.contains(name)) {
              throw new BrokenBackupException(name + " is archived");
            }
            return directory.read(name);
          }

          @Override
          public void write(String name, byte[] content) throws IOException {
            archived.remove(name);
            directory.write(name, content);
          }

          @Override
          public void delete(Collection<String> names) throws IOException {
            directory.delete(names);
          }

          @Override
          public void close() {}
        };
    backUp(open(keys));
    archived.add("encrypted-keys/" + keys.primaryId());

    backUp(open(keys));
    assertThat(archived).isEmpty();

    for (String folder : List.of("encrypted-keys", "encrypted-backups", "encrypted-files")) {
      storage.list(folder).forEach(item -> archived.add(item.name()));
    }
    assertThatThrownBy(() -> open(keys))
        .as("a key that no file can confirm")
        .hasMessageEndingWith(".json is archived");
  }

  /** Up to 0.9, a directory got the regular file {@code backups}, and a bucket these manifests. */
  @ParameterizedTest
  @CsvSource({"backups", "backups/encrypted-1-notice.json", "backups/encrypted-2-guard.json"})
  void targetWithAnEarlierReleasesGuardFileStillWorks(String guard) throws Exception {
    Backup first = backUp(open(keys)).backup();
    storage.write(guard, new byte[] {'[', ']'});

    Backup second = backUp(open(keys)).backup();

    assertThat(new Backups(open(keys)).names()).containsExactly(first.name(), second.name());
    restore(open(keys), second);
    assertThatThrownBy(() -> TargetEncryption.open(storage, Optional.empty()))
        .hasMessageContaining("it is encrypted");
  }

  @Test
  void concatenatedKeyFilesAreRejected() throws Exception {
    Path file = root.resolve("key");
    keys.write(file);
    Files.writeString(file, Files.readString(file).repeat(2));

    assertThatThrownBy(() -> BackupKeys.read(file)).hasMessageStartingWith("not a Tink keyset");
  }

  @Test
  void keyFileMayBeUtf16() throws Exception {
    Path file = root.resolve("key");
    keys.write(file);
    Files.writeString(file, Files.readString(file), StandardCharsets.UTF_16);

    assertThat(BackupKeys.read(file).primaryId()).isEqualTo(keys.primaryId());
  }

  @Test
  void filesHaveTheDocumentedFormat() throws Exception {
    Path file = root.resolve("key");
    keys.write(file);
    byte[] key =
        new ObjectMapper().readTree(file.toFile()).at("/key/0/keyData/value").binaryValue();
    open(keys).write("files/a", "secret".getBytes(UTF_8));
    byte[] stored = storage.read("encrypted-files/a");

    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        Cipher.DECRYPT_MODE,
        new SecretKeySpec(key, key.length - 32, 32, "AES"),
        new GCMParameterSpec(128, stored, 5, 12));
    cipher.updateAAD("files/a".getBytes(UTF_8));

    assertThat(cipher.doFinal(stored, 17, stored.length - 17)).asString(UTF_8).isEqualTo("secret");
    assertThat(stored).startsWith(1);
    assertThat(ByteBuffer.wrap(stored).getInt(1))
        .isEqualTo(Integer.parseUnsignedInt(keys.primaryId()));
  }

  @Test
  void plainSwappedTruncatedAndAlteredFilesAreRejected() throws Exception {
    BackupTarget target = open(keys);
    Backup backup = backUp(target).backup();
    Lineage.noteFork(target, backup.logIdentity(), new UUID(1, 1), 7);
    for (String folder : List.of("files", "backups", "logs", "keys")) {
      String name = target.list(folder).get(0).name();
      byte[] plain = target.read(name);
      byte[] stored = storage.read("encrypted-" + name);
      byte[] altered = stored.clone();
      altered[stored.length / 2] ^= 1;
      target.write("other/name", plain);
      byte[] swapped = storage.read("encrypted-other/name");
      for (byte[] bad :
          List.of(
              plain,
              swapped,
              altered,
              Arrays.copyOf(stored, stored.length - 1),
              new byte[BackupKeys.OVERHEAD],
              new byte[0])) {
        storage.write("encrypted-" + name, bad);
        assertThatThrownBy(
                () -> {
                  var _ = new Revocations(open(keys)).lackedBy(backup);
                  restore(target, backup);
                  TargetEncryption.claim(target);
                })
            .isInstanceOf(BrokenBackupException.class)
            .hasMessageContaining(name + " is damaged");
      }
      storage.write("encrypted-" + name, stored);
    }
  }

  @Test
  void damagedKeyIsRejectedWithOrWithoutItsMarker() throws Exception {
    backUp(open(keys));
    Path file = root.resolve("key");
    BackupKeys other = BackupKeys.generate();
    other.write(file);
    Files.writeString(file, Files.readString(file).replace(other.primaryId(), keys.primaryId()));

    assertThatThrownBy(() -> open(BackupKeys.read(file))).hasMessageStartingWith("encrypted-keys/");
    FileTrees.delete(root.resolve("target/encrypted-keys"));
    assertThatThrownBy(() -> open(BackupKeys.read(file)))
        .hasMessageContaining("or the key file is");
  }

  @Test
  void nextBackupReplacesTruncatedChunk() throws Exception {
    backUp(open(keys));
    storage.write(storage.list("encrypted-files").get(0).name(), new byte[3]);

    restore(open(keys), backUp(open(keys)).backup());
  }

  @Test
  void interruptedFirstBackupPinsTheKeyEvenWithoutItsMarker() throws Exception {
    BackupTarget target = open(keys);
    AtomicInteger chunks = new AtomicInteger();
    BackupCatalog none = new Backups(target).list(broken -> {});
    assertThatThrownBy(() ->
            new BackupWriter(target, "a test")
                .write(
                    copy,
                    none,
                    Instant.EPOCH,
                    bytes -> {
                      if (chunks.incrementAndGet() == 3) {
                        throw new IllegalStateException("interrupted");
                      }
                    }))
        .hasMessage("interrupted");
    assertThatThrownBy(() -> open(BackupKeys.generate())).hasMessageContaining(keys.primaryId());

    FileTrees.delete(root.resolve("target/encrypted-keys"));
    assertThatThrownBy(() -> open(BackupKeys.generate()))
        .hasMessageContaining("which the key file lacks");
    assertThatThrownBy(() -> TargetEncryption.open(storage, Optional.empty()))
        .hasMessageContaining("it is encrypted");

    Backup resumed = backUp(open(keys)).backup();
    restore(open(keys), resumed);
    assertThat(target.list("keys")).hasSize(1);
  }

  @Test
  void plainTargetIsNotReadUnderAKeyEvenWithAValidMarker() throws Exception {
    backUp(storage);
    assertThatThrownBy(() -> open(keys)).hasMessageContaining("unencrypted files");

    new EncryptedTarget(storage, keys).write("keys/" + keys.primaryId(), new byte[0]);

    assertThat(new Backups(open(keys)).names()).isEmpty();
    assertThatThrownBy(() -> backUp(open(keys))).hasMessageContaining("unencrypted files");
  }

  /** Both have opened the empty target. The second runs before each access of the first in turn. */
  @Tag("integration")
  @ParameterizedTest
  @CsvSource({"key, key", "key, other", "key, none", "none, key"})
  void racingFirstBackupsBothProceedOnlyWithTheSameKey(String first, String second)
      throws Exception {
    for (int access = 0; ; access++) {
      BackupTarget shared = new DirectoryTarget(root.resolve("race-" + access));
      BackupTarget rival = as(second, shared);
      AtomicInteger countdown = new AtomicInteger(access);
      AtomicBoolean secondWon = new AtomicBoolean();
      BackupTarget own =
          as(
              first,
              new Intercepted(
                  shared,
                  () -> {
                    if (countdown.getAndDecrement() == 0) {
                      secondWon.set(writesChunk(rival));
                    }
                  }));
      boolean firstWon = writesChunk(own);
      if (countdown.get() >= 0) {
        assertThat(access).isGreaterThan(3);
        return;
      }
      assertThat(firstWon && secondWon.get())
          .as("both, at %d", access)
          .isEqualTo(first.equals(second));
      assertThat(writesChunk(firstWon ? own : rival)).as("the winner, at %d", access).isTrue();
    }
  }

  private BackupTarget as(String key, BackupTarget shared) {
    return key.equals("none")
        ? shared
        : new EncryptedTarget(shared, key.equals("key") ? keys : BackupKeys.generate());
  }

  private static boolean writesChunk(BackupTarget target) {
    try (TargetLease lease = TargetLease.writing(target)) {
      TargetEncryption.claim(target);
      lease.requireKept();
      target.write("files/" + Chunks.sha256(new byte[1]), new byte[1]);
      return true;
    } catch (IOException | InterruptedException e) {
      assertThat(e).hasMessageContaining("encrypted");
      return false;
    }
  }

  /** Runs an action before each listing and write. */
  private record Intercepted(BackupTarget target, Runnable before) implements BackupTarget {
    @Override
    public List<Item> list(String folder) throws IOException {
      before.run();
      return target.list(folder);
    }

    @Override
    public byte[] read(String name) throws IOException {
      return target.read(name);
    }

    @Override
    public void write(String name, byte[] content) throws IOException {
      before.run();
      target.write(name, content);
    }

    @Override
    public void delete(Collection<String> names) throws IOException {
      target.delete(names);
    }
  }
}
