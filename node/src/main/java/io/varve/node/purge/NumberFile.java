package io.varve.node.purge;

import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file that holds one number. */
record NumberFile(Path path) {

  /** Returns 0 if the file is missing or damaged. */
  long read() {
    try {
      return Long.parseLong(Files.readString(path).strip());
    } catch (IOException | NumberFormatException e) {
      return 0;
    }
  }

  void write(long number) {
    FileTrees.write(path, number + "\n");
  }
}
