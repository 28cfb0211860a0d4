package io.varve.cli.transfer;

import com.google.common.base.Suppliers;
import io.varve.client.Event;
import io.varve.client.LatestOptions;
import io.varve.client.NewEvent;
import io.varve.client.Paged;
import io.varve.client.VarveClient;
import io.varve.sources.RevocationTypes;
import io.varve.sources.SystemSource;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Keeps an import from undoing the revocations that the cluster had before it. */
final class RevokedClients {
  private static final String SOURCE = SystemSource.IDENTITY.source();

  private RevokedClients() {}

  /** Returns whether an event would readmit a client or user. Reads at the first client record. */
  static Predicate<NewEvent> readmits(VarveClient client) {
    Supplier<Set<String>> revoked = Suppliers.memoize(() -> revokedKeys(client));
    return event ->
        event.source().equals(SOURCE)
            && !RevocationTypes.ALL.contains(event.type())
            && revoked.get().contains(event.key());
  }

  private static Set<String> revokedKeys(VarveClient client) {
    try (Paged<Event> records = client.readLatest(LatestOptions.builder(SOURCE).build())) {
      return records.stream()
          .filter(event -> RevocationTypes.ALL.contains(event.type()))
          .map(Event::key)
          .collect(Collectors.toSet());
    }
  }
}
