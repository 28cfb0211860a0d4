package io.varve.backup;

import com.google.crypto.tink.Aead;
import com.google.crypto.tink.Configuration;
import com.google.crypto.tink.InsecureSecretKeyAccess;
import com.google.crypto.tink.KeyStatus;
import com.google.crypto.tink.KeysetHandle;
import com.google.crypto.tink.Parameters;
import com.google.crypto.tink.TinkJsonProtoKeysetFormat;
import com.google.crypto.tink.aead.AeadConfig2026;
import com.google.crypto.tink.aead.PredefinedAeadParameters;
import io.varve.client.internal.files.DurableFiles;
import io.varve.files.PrivateFiles;
import io.varve.text.NotTextException;
import io.varve.text.SavedText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** A Tink keyset for backups. Its primary key encrypts, and all its keys decrypt. Immutable. */
public final class BackupKeys {

  /** The bytes that encryption adds: Tink's version and key id, the nonce and the tag. */
  static final int OVERHEAD = 5 + 12 + 16;

  private static final Configuration TINK = AeadConfig2026.get();
  private static final Parameters KEY_TYPE = PredefinedAeadParameters.AES256_GCM;
  private static final int MAX_FILE_BYTES = 1 << 20;

  private final KeysetHandle keyset;
  private final Aead aead;
  private final List<String> ids = new ArrayList<>();

  private BackupKeys(KeysetHandle keyset) throws GeneralSecurityException {
    for (int i = 0; i < keyset.size(); i++) {
      KeysetHandle.Entry entry = keyset.getAt(i);
      if (!entry.getKey().getParameters().equals(KEY_TYPE)) {
        throw new GeneralSecurityException("unsupported key type");
      }
      if (entry.getStatus().equals(KeyStatus.ENABLED)) {
        ids.add(Integer.toUnsignedString(entry.getId()));
      }
    }
    this.keyset = keyset;
    this.aead = keyset.getPrimitive(TINK, Aead.class);
  }

  /** Generates a keyset with one key. */
  public static BackupKeys generate() {
    return withNewPrimary(KeysetHandle.newBuilder());
  }

  /** Returns a keyset with these keys and a new primary key. */
  public BackupKeys rotate() {
    return withNewPrimary(KeysetHandle.newBuilder(keyset));
  }

  private static BackupKeys withNewPrimary(KeysetHandle.Builder keys) {
    keys.addEntry(KeysetHandle.generateEntryFromParameters(KEY_TYPE).withRandomId().makePrimary());
    try {
      return new BackupKeys(keys.setConfiguration(TINK).build());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot generate a key", e);
    }
  }

  /**
   * Reads a key file.
   *
   * @throws IOException if it is unreadable or invalid; the message never quotes its content
   */
  public static BackupKeys read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      String json = SavedText.decode(in.readNBytes(MAX_FILE_BYTES));
      // Tink would ignore the second of two concatenated keysets.
      JsonMapper.shared().readTree(json);
      return new BackupKeys(
          TinkJsonProtoKeysetFormat.parseKeyset(json, TINK, InsecureSecretKeyAccess.get()));
    } catch (GeneralSecurityException
        | IllegalStateException
        | NotTextException
        | JacksonException e) {
      throw new IOException(
          "not a Tink keyset of AES256_GCM keys, as 'varve backup keygen' writes");
    }
  }

  /**
   * Writes a new key file that only its owner can read. It is durable on return.
   *
   * @throws FileAlreadyExistsException if the file exists
   */
  public void write(Path file) throws IOException {
    Files.createFile(file, PrivateFiles.mode(file, "rw-------"));
    try {
      Files.writeString(
          file,
          TinkJsonProtoKeysetFormat.serializeKeyset(keyset, TINK, InsecureSecretKeyAccess.get()),
          StandardOpenOption.SYNC);
      DurableFiles.syncName(file);
    } catch (GeneralSecurityException | IOException e) {
      Files.delete(file);
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Returns the primary key's id, in decimal. Ids are not secret. */
  public String primaryId() {
    return Integer.toUnsignedString(keyset.getPrimary().getId());
  }

  boolean has(String id) {
    return ids.contains(id);
  }

  /** The id of the key that a ciphertext names, if this keyset lacks it. */
  Optional<String> missingFor(byte[] ciphertext) {
    return ciphertext.length < OVERHEAD || ciphertext[0] != 1
        ? Optional.empty()
        : Optional.of(Integer.toUnsignedString(ByteBuffer.wrap(ciphertext).getInt(1)))
            .filter(id -> !has(id));
  }

  Aead aead() {
    return aead;
  }
}
