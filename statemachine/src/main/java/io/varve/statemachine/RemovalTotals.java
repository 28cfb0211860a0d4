package io.varve.statemachine;

/**
 * A log's totals of expired and erased events.
 *
 * @param expired how many events have expired
 * @param newestExpired the highest of their positions; 0 = none
 * @param erased how many events were ever erased; each erasure of an event's fields counts too
 * @param newestErased the highest of their positions; 0 = none
 * @param newestUnprovable the highest position of an erased event of format 1; 0 = none
 */
public record RemovalTotals(
    long expired, long newestExpired, long erased, long newestErased, long newestUnprovable) {
  public static final RemovalTotals NOTHING = new RemovalTotals(0, 0, 0, 0, 0);

  /** The highest position of an event that is erased or expired; 0 = none. */
  public long newest() {
    return Math.max(newestExpired, newestErased);
  }

  /** The position from which the chain hash proves every event. */
  public long unbrokenFrom() {
    return Math.max(newestExpired, newestUnprovable) + 1;
  }

  /** Combines two totals. */
  public RemovalTotals and(RemovalTotals more) {
    return new RemovalTotals(
        expired + more.expired,
        Math.max(newestExpired, more.newestExpired),
        erased + more.erased,
        Math.max(newestErased, more.newestErased),
        Math.max(newestUnprovable, more.newestUnprovable));
  }
}
