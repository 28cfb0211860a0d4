package io.varve.pekko;

import com.typesafe.config.Config;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.query.ReadJournalProvider;

/** The plugin {@code varve.pekko.query}. Pekko creates it. */
public final class VarveReadJournalProvider implements ReadJournalProvider {
  private final VarveReadJournal journal;

  /** Pekko passes the plugin's settings and their path. */
  public VarveReadJournalProvider(ExtendedActorSystem system, Config config, String pluginId) {
    journal = new VarveReadJournal(system, new Queries(system, config, pluginId));
  }

  @Override
  public VarveReadJournal javadslReadJournal() {
    return journal;
  }

  @Override
  public VarveScalaReadJournal scaladslReadJournal() {
    return new VarveScalaReadJournal(journal);
  }
}
