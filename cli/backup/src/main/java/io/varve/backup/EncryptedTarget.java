package io.varve.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Encrypts each file of another target, with its name as associated data. Its folders have a
 * prefix, so that no program without a key reuses or prunes their files. A common parent folder
 * would look like a plain target.
 */
record EncryptedTarget(BackupTarget storage, BackupKeys keys) implements BackupTarget {

  static final String PREFIX = "encrypted-";

  @Override
  public String storedName(String name) {
    // The storage stages its writes there by itself.
    return name.startsWith(DirectoryTarget.PARTIAL) ? name : PREFIX + name;
  }

  /**
   * Lists plaintext lengths, with -1 for 0: callers would trust an empty file without reading it.
   */
  @Override
  public List<Item> list(String folder) throws IOException {
    if (folder.equals(DirectoryTarget.PARTIAL)) {
      return storage.list(folder);
    }
    return storage.list(PREFIX + folder).stream()
        .map(item ->
            new Item(
                item.name().substring(PREFIX.length()),
                item.bytes() > BackupKeys.OVERHEAD ? item.bytes() - BackupKeys.OVERHEAD : -1,
                item.modified(),
                item.archived()))
        .toList();
  }

  @Override
  public byte[] read(String name) throws IOException {
    byte[] ciphertext = storage.read(storedName(name));
    try {
      return keys.aead().decrypt(ciphertext, name.getBytes(UTF_8));
    } catch (GeneralSecurityException e) {
      Optional<String> missing = keys.missingFor(ciphertext);
      String damagedOr = storedName(name) + " is damaged, or ";
      if (missing.isPresent()) {
        throw new BrokenBackupException.MissingKey(
            damagedOr + "needs the key " + missing.get() + ", which the key file lacks");
      }
      throw new BrokenBackupException(
          damagedOr + "the key file is: try another copy of that before you delete anything");
    }
  }

  @Override
  public void write(String name, byte[] content) throws IOException {
    if (name.startsWith(TargetLease.MARKS + "/") && content.length == 0) {
      // A lease stays empty, so that a deletion can take one on a full disk.
      storage.write(storedName(name), content);
      return;
    }
    try {
      storage.write(storedName(name), keys.aead().encrypt(content, name.getBytes(UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot encrypt " + name + ": " + e.getMessage(), e);
    }
  }

  @Override
  public void delete(Collection<String> names) throws IOException {
    storage.delete(names.stream().map(this::storedName).toList());
  }

  @Override
  public void close() {
    storage.close();
  }

  @Override
  public String toString() {
    return storage.toString();
  }
}
