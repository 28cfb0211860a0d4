package io.varve.client.readmodels;

import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.Projection;
import io.varve.client.projections.TypedHandlers;
import io.varve.client.readmodels.ReadModel.ErasureInLog;
import io.varve.client.readmodels.ReadModel.HandlerInLog;
import io.varve.client.serialization.EventCodec;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Creates a read model's projection for any log. */
record ProjectionTemplate(
    List<Consumer<Projection.Builder<Connection>>> settings,
    EventCodec codec,
    List<Handler<?>> handlers,
    Optional<ErasureInLog> onErased,
    List<Handler<?>> onFieldsErased) {

  record Handler<E>(Class<E> type, HandlerInLog<? super E> handler) {
    void addTo(TypedHandlers.Builder<Connection> typed, String log) {
      typed.on(type, (event, recorded, sql) -> handler.handle(event, recorded, log, sql));
    }
  }

  Projection<Connection> create(String name, JdbcCheckpointStore store, String log) {
    Projection.Builder<Connection> projection = Projection.builder(name, store);
    settings.forEach(setting -> setting.accept(projection));
    var typed = TypedHandlers.<Connection>builder(codec).deferUnknownTypes();
    handlers.forEach(handler -> handler.addTo(typed, log));
    onErased.ifPresent(
        handler -> projection.onErased((notice, sql) -> handler.onErased(notice, log, sql)));
    if (!onFieldsErased.isEmpty()) {
      var changes = TypedHandlers.<Connection>builder(codec);
      onFieldsErased.forEach(handler -> handler.addTo(changes, log));
      projection.onFieldsErased(changes.build());
    }
    return projection.handler(typed.build()).build();
  }
}
