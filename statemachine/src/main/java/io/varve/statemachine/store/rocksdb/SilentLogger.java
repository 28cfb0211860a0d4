package io.varve.statemachine.store.rocksdb;

import org.rocksdb.InfoLogLevel;
import org.rocksdb.Logger;

/** Discards all messages, so that RocksDB creates no log file. */
public final class SilentLogger extends Logger {

  public SilentLogger() {
    super(InfoLogLevel.HEADER_LEVEL);
  }

  @Override
  protected void log(InfoLogLevel level, String message) {}
}
