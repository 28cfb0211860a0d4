package io.varve.client.projections;

import java.time.Duration;
import java.util.List;

/** Validation and error messages shared by all checkpoint stores. */
final class StoreChecks {

  private StoreChecks() {}

  static void notRetired(String projection, int generation, int live) {
    if (live > generation) {
      throw new ProjectionException(
          "generation %d of projection '%s' was replaced by %d: run that one, or rebuild as a newer generation"
              .formatted(generation, projection, live));
    }
  }

  static void maySwitch(String projection, int from, int to, int live, boolean toIsKnown) {
    if (live != from) {
      throw new ProjectionException(
          "generation %d of projection '%s' is not live: %s is"
              .formatted(from, projection, live == 0 ? "none" : live));
    }
    if (!toIsKnown) {
      throw new UnknownGenerationException(projection + "/" + to);
    }
    if (to <= from) {
      throw new ProjectionException(
          "a projection can be switched over only to a newer generation: " + from + " to " + to);
    }
  }

  static String tooSlow(String projection, int to, long at, long goal, Duration deadline) {
    return "generation %d of projection '%s' reached only position %d of %d within %s; nothing was changed"
        .formatted(to, projection, at, goal, deadline);
  }

  static ProjectionException live(String projection, int generation) {
    return new ProjectionException(
        "generation " + generation + " of projection '" + projection + "' is live");
  }

  static FencedException retired(ProjectionPartition partition) {
    return new FencedException(partition + " was retired: a newer generation is live");
  }

  static FencedException retired(String projection, int generation) {
    return new FencedException(
        projection + "/" + generation + " was retired: a newer generation is live");
  }

  static FencedException fenced(ProjectionPartition partition, long token, long found) {
    return found == LocalProjection.RETIRED
        ? retired(partition)
        : new FencedException(
            partition + " has an owner with token " + found + ", newer than " + token);
  }

  static FencedException fenced(CheckpointCommit commit, long token, long position) {
    return token != commit.token()
        ? fenced(commit.partition(), commit.token(), token)
        : new FencedException(
            "%s is at position %d, not at %d"
                .formatted(commit.partition(), position, commit.fromPosition()));
  }

  static void noneParked(String projection, List<ParkedSource> parked) {
    if (!parked.isEmpty()) {
      throw new ProjectionException(
          "projection %s cannot be made live: it has parked sources (%d), such as '%s' for %s. Resume or skip them, or call switchOverDespiteParked"
              .formatted(projection, parked.size(), parked.get(0).source(), parked.get(0).error()));
    }
  }
}
