package io.varve.pekko;

/**
 * An entity cannot recover, because events that its state depends on have expired or were erased.
 * Restarting the entity does not help; the message has the remedy.
 */
public final class IncompleteHistoryException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  IncompleteHistoryException(String persistenceId, String problem) {
    super(
        "'%s' cannot recover: %s. Restore the log, or erase the whole source '%s' so that the entity starts empty"
            .formatted(persistenceId, problem, persistenceId));
  }

  IncompleteHistoryException(String persistenceId, String problem, String remedy) {
    super("'%s' cannot recover: %s. %s".formatted(persistenceId, problem, remedy));
  }
}
