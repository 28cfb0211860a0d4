package io.varve.statemachine.store.read;

import io.varve.statemachine.Outcome.Appended;
import io.varve.statemachine.Outcome.SourceVersion;
import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.column.Landing;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;

/** Rebuilds an append's response from its events, so that responses need not be stored. */
public final class OriginalAnswer {

  private OriginalAnswer() {}

  /**
   * The original response to a remembered append, marked as replayed.
   *
   * @param landing looks up a position
   */
  public static Appended to(AppendRow append, LongFunction<Optional<Landing>> landing) {
    Map<String, Long> versions = new LinkedHashMap<>();
    long recordedMicros = 0;
    for (long i = append.firstPosition(); i <= append.lastPosition(); i++) {
      Optional<Landing> appended = landing.apply(i);
      if (appended.isPresent()) {
        versions.put(appended.get().source(), appended.get().version());
        recordedMicros = appended.get().recordedMicros();
      }
    }
    List<SourceVersion> inOrder = new ArrayList<>(versions.size());
    versions.forEach((source, version) -> inOrder.add(new SourceVersion(source, version)));
    return new Appended(
        append.firstPosition(),
        append.lastPosition(),
        inOrder,
        recordedMicros,
        true,
        List.of(),
        append.isUncompared());
  }
}
