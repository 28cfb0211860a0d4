/**
 * Projections: state that is computed from the log and kept up to date by following it.
 *
 * <p>A {@link io.varve.client.projections.Projection} consists of a name, a filter, a handler and a
 * {@link io.varve.client.projections.CheckpointStore}; a {@link
 * io.varve.client.projections.ProjectionRunner} runs it.
 *
 * <p><b>Delivery guarantees.</b> No event is lost. If the handler writes in the store's transaction
 * ({@link io.varve.client.projections.JdbcCheckpointStore}), its effects commit with the
 * checkpoint, so each event is applied <em>exactly once</em> across crashes, restarts and changes
 * of owner. Other stores ({@link io.varve.client.projections.MemoryCheckpointStore}, {@link
 * io.varve.client.projections.FileCheckpointStore}) save the checkpoint after the handler returns,
 * so each event is applied <em>at least once</em>, and up to one batch is redelivered after a
 * crash. Side effects outside the transaction, such as sending an e-mail, happen at least once with
 * every store.
 *
 * <p><b>Order.</b> The events of a source are always applied in version order, including parked
 * ones. Except for parked sources, an unshared projection applies all events in position order, and
 * a shared one does so within each partition.
 */
@NullMarked
package io.varve.client.projections;

import org.jspecify.annotations.NullMarked;
