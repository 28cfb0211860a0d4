package io.varve.statemachine.store.rocksdb;

import java.util.ArrayDeque;
import java.util.Deque;
import org.rocksdb.AbstractNativeReference;

/** Native objects with a common lifetime, closed in reverse order of registration. */
public final class NativeResources implements AutoCloseable {

  private final Deque<AbstractNativeReference> kept = new ArrayDeque<>();

  /** Keeps a native object until this is closed. */
  public <T extends AbstractNativeReference> T keep(T resource) {
    kept.push(resource);
    return resource;
  }

  @Override
  public void close() {
    while (!kept.isEmpty()) {
      kept.pop().close();
    }
  }
}
