package io.varve.node.scrub;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import java.nio.file.Path;
import java.util.List;

/** A set of files to scrub, and the handler for corruption in them. */
public interface ScrubTarget {

  /** Returns the current files; called at the start of each pass. */
  List<CheckedFile> files();

  /**
   * Handles a corrupt file. Called in every pass until the file is repaired or removed.
   *
   * @param file the file's path
   * @param damage the failed check
   */
  void onDamage(Path file, CorruptStoreException damage);
}
