package io.varve.backup;

import io.varve.client.internal.files.DurableFiles;
import io.varve.files.PrivateFiles;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;

/** A backup target in a directory, which is created on the first write. */
final class DirectoryTarget implements BackupTarget {

  /** The folder of files still being written. */
  static final String PARTIAL = "partial";

  private final Path root;

  DirectoryTarget(Path root) {
    this.root = root;
  }

  @Override
  public List<Item> list(String folder) throws IOException {
    if (Files.isDirectory(root) && !Files.isExecutable(root)) {
      throw new AccessDeniedException(root.toString());
    }
    List<Item> items = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(root.resolve(folder))) {
      for (Path file : files) {
        String name = folder + "/" + file.getFileName();
        if (TargetFiles.isOwn(name)) {
          add(items, name, file);
        }
      }
    } catch (NoSuchFileException e) {
      return items;
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    items.sort(Comparator.comparing(Item::name));
    return items;
  }

  private static void add(List<Item> items, String name, Path file) throws IOException {
    try {
      BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
      if (attributes.isRegularFile()) {
        items.add(
            new Item(name, attributes.size(), attributes.lastModifiedTime().toInstant(), false));
      }
    } catch (NoSuchFileException e) {
      // Skip a file that was deleted concurrently.
    }
  }

  @Override
  public byte[] read(String name) throws IOException {
    try {
      return Files.readAllBytes(root.resolve(name));
    } catch (NoSuchFileException | ClosedByInterruptException e) {
      throw e;
    } catch (IOException e) {
      throw BrokenBackupException.unreadable(
          name,
          e instanceof AccessDeniedException
              ? "permission denied"
              : String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void write(String name, byte[] content) throws IOException {
    Path target = root.resolve(name);
    Path folder = root.resolve(name.substring(0, name.lastIndexOf('/') + 1));
    // A deletion empties PARTIAL, and only leases can be written while it runs.
    Path staging = name.contains(TargetLease.MARKS + "/") ? folder : root.resolve(PARTIAL);
    Path partial = staging.resolve(UUID.randomUUID().toString());
    try {
      PrivateFiles.createDirectory(root);
      Files.createDirectories(folder);
      Files.createDirectories(staging);
      try {
        DurableFiles.replace(target, partial, content);
      } finally {
        Files.deleteIfExists(partial);
      }
    } catch (IOException e) {
      throw TargetFullException.classify(e);
    }
  }

  @Override
  public void delete(Collection<String> names) throws IOException {
    for (String name : names) {
      Files.deleteIfExists(root.resolve(name));
    }
  }

  @Override
  public String toString() {
    return root.toString();
  }
}
