package io.varve.cli.command;

import io.varve.cli.entries.FileFormatException;
import io.varve.client.text.Printable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/**
 * Says what is wrong with a file that a command was given.
 *
 * @param file its name, for people
 * @param field the option that named it; empty when none did
 */
public record FileProblems(String file, String field) {

  /** It cannot be read, or not on. */
  public CommandException unreadable(IOException e) {
    if (e instanceof FileFormatException) {
      return invalid(file + ": " + e.getMessage());
    }
    return invalid("cannot read " + file + ": " + reason(e));
  }

  /** Something in it is not as it must be. What it says must not steer the reader's terminal. */
  public CommandException invalid(String message) {
    return CommandException.invalid(Printable.line(message), field);
  }

  private static String reason(IOException e) {
    if (e instanceof EOFException) {
      return "it was cut off; get the whole file";
    }
    if (e instanceof NoSuchFileException) {
      return "there is no such file";
    }
    // Their messages are the file's name.
    return e instanceof FileSystemException denied && denied.getReason() == null
        ? "this user may not"
        : String.valueOf(e.getMessage());
  }
}
