package io.varve.client.commands;

import java.util.List;
import java.util.stream.Stream;

/**
 * The implementation of {@link Effect}. That is an interface so that {@code effect.append(…)},
 * which would drop the first effect, does not compile.
 *
 * @param parts each a {@link Handled} or a {@link Rejection}
 */
record EffectParts(List<Object> parts) implements Effect {
  @Override
  public Effect and(Effect next) {
    return new EffectParts(
        Stream.concat(parts.stream(), ((EffectParts) next).parts.stream()).toList());
  }

  @Override
  public String toString() {
    return "Effect" + parts;
  }
}
