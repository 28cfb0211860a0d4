package io.varve.statemachine.store;

import org.rocksdb.InfoLogLevel;
import org.rocksdb.Logger;

/** Discards all messages, so that RocksDB creates no log file. */
final class SilentLogger extends Logger {

  SilentLogger() {
    super(InfoLogLevel.HEADER_LEVEL);
  }

  @Override
  protected void log(InfoLogLevel level, String message) {}
}
