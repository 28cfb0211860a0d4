package io.varve.config;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reduces the settings that take heap until all can reach their limits at once. Each keeps a
 * guaranteed size, and the spare heap goes to them in the order of their claims.
 */
public final class HeapClaims {

  private static final Logger LOG = LoggerFactory.getLogger(HeapClaims.class);

  private record Claim(String key, long wanted, long kept, int copies, LongConsumer setter) {}

  private final long heap;
  private final List<Claim> claims = new ArrayList<>();
  private long committed;

  /**
   * @param fixed the heap that the process needs beside the settings
   */
  public HeapClaims(long heap, long fixed) {
    this.heap = heap;
    this.committed = fixed;
  }

  /**
   * Adds a setting.
   *
   * @param guaranteed the size below which it is never reduced
   * @param copies how many times its size may be on the heap
   * @param setter receives the reduced size, if the wanted one does not fit
   */
  public HeapClaims claim(
      String key, long wanted, long guaranteed, int copies, LongConsumer setter) {
    long kept = Math.min(wanted, guaranteed);
    claims.add(new Claim(key, wanted, kept, copies, setter));
    committed += copies * kept;
    return this;
  }

  /** The heap beyond the fixed and the guaranteed sizes; negative if they exceed it. */
  public long spare() {
    return heap - committed;
  }

  /**
   * Reduces the sizes that do not fit, with a warning for each.
   *
   * @param manual the section of the manual that the warnings name
   */
  public void fit(String manual) {
    // The collector needs a third of the spare heap.
    long spare = Math.max(0, spare()) * 2 / 3;
    for (Claim claim : claims) {
      long granted = Math.min(claim.wanted(), claim.kept() + spare / claim.copies());
      spare -= (granted - claim.kept()) * claim.copies();
      if (granted < claim.wanted()) {
        LOG.warn(
            "{} is reduced from {} to {} MiB, since no more fits into a heap of {} MiB beside the"
                + " other limits. Lower the setting, or enlarge the heap: {}",
            claim.key(),
            claim.wanted() >> 20,
            granted >> 20,
            heap >> 20,
            manual);
        claim.setter().accept(granted);
      }
    }
  }
}
