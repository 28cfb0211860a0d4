package io.varve.client;

/**
 * Event types whose personal fields are marked with {@link io.varve.client.commands.Personal}. Use
 * your {@link io.varve.client.serialization.EventTypes}, or your {@link
 * io.varve.client.serialization.EventCodec} if it has a mapper of its own.
 */
public interface MarkedTypes {
  /**
   * Returns where the stored events have their personal fields.
   *
   * @throws IllegalArgumentException if the JSON of a marked field is not known
   */
  PersonalFields personalFields();
}
