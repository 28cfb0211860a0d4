package io.varve.cli.command;

import io.varve.cli.transfer.formats.FileFormatException;
import io.varve.client.internal.text.Printable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/**
 * Creates errors about a file that the user named.
 *
 * @param file the name to use in messages
 * @param field the option that named the file; empty if none
 */
public record FileProblems(String file, String field) {

  /** Reports a failure to open or read the file. */
  public CommandException unreadable(IOException e) {
    if (e instanceof FileFormatException) {
      return invalid(file + ": " + e.getMessage());
    }
    return invalid("cannot read " + file + ": " + reason(e));
  }

  /** Reports a failure to create or write the file. */
  public CommandException unwritable(IOException e) {
    String reason = e instanceof NoSuchFileException ? "its directory does not exist" : reason(e);
    return invalid("cannot write " + file + ": " + reason);
  }

  /** Reports invalid content, with terminal control characters escaped. */
  public CommandException invalid(String message) {
    return CommandException.invalid(Printable.line(message), field);
  }

  private static String reason(IOException e) {
    if (e instanceof EOFException) {
      return "the file is truncated";
    }
    if (e instanceof NoSuchFileException) {
      return "there is no such file";
    }
    // Without a reason, the exception's message is only the file name.
    return e instanceof FileSystemException denied && denied.getReason() == null
        ? "permission denied"
        : String.valueOf(e.getMessage());
  }
}
