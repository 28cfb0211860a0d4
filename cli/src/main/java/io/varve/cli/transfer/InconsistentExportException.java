package io.varve.cli.transfer;

import io.varve.cli.transfer.formats.FileFormatException;

/** An entry shows that the entries before it were wrong to import, so the import cannot resume. */
final class InconsistentExportException extends FileFormatException {
  private static final long serialVersionUID = 1L;

  InconsistentExportException(String message) {
    super(message);
  }
}
