package io.varve.client.internal.aggregates;

/** Gives {@link Loaders} the loader of a public class, whose users do not see it. */
public abstract class LoaderOwner<S> {
  final StateLoader<S> loader;

  protected LoaderOwner(StateLoader<S> loader) {
    this.loader = loader;
  }
}
