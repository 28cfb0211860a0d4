package io.varve.client.localfirst;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A list of listeners. Thread-safe.
 *
 * @param <T> the notification type
 */
final class Listeners<T> {

  private final List<Consumer<T>> all = new CopyOnWriteArrayList<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final ListenerThread thread;

  Listeners(ListenerThread thread) {
    this.thread = thread;
  }

  Registration add(Consumer<? super T> listener) {
    // A wrapper, so that a listener registered twice is removed once.
    Consumer<T> own = listener::accept;
    all.add(own);
    return () -> all.remove(own);
  }

  /** Delivers a value without coalescing. */
  void publish(T value) {
    thread.run(() -> all.forEach(listener -> listener.accept(value)));
  }

  /** Delivers the newest value, coalescing changes made before the listeners run. */
  void changed(Supplier<? extends T> newest) {
    if (!all.isEmpty() && scheduled.compareAndSet(false, true)) {
      thread.run(() -> {
        scheduled.set(false);
        T value = newest.get();
        all.forEach(listener -> listener.accept(value));
      });
    }
  }

  void clear() {
    all.clear();
  }
}
