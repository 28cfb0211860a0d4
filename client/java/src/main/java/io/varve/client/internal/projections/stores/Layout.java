package io.varve.client.internal.projections.stores;

import io.varve.client.projections.CheckpointStore;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ReplacedLogException;
import java.util.UUID;

/** What is fixed for a generation: see {@link CheckpointStore#open}. */
public record Layout(int partitions, boolean shared, UUID logIdentity) {
  /** Checks what a runner declares against this, the stored layout. */
  public void require(Layout declared, String projection, int generation) {
    String which = "generation " + generation + " of projection '" + projection + "'";
    if (!logIdentity.equals(declared.logIdentity)) {
      throw new ReplacedLogException(
          "%s has positions of log %s, but the cluster now holds log %s (it was restored or replaced): rebuild as a new generation. If this runner reads another tenant's log, give each log its own projection name"
              .formatted(which, logIdentity, declared.logIdentity));
    }
    if (!equals(declared)) {
      throw new ProjectionException(
          "%s was created as %s, and now declares %s: this is fixed for a generation; rebuild as a new one"
              .formatted(
                  which,
                  shared ? "shared by " + partitions + " partitions" : "unshared",
                  declared.shared ? declared.partitions + " partitions" : "that it is unshared"));
    }
  }
}
