package io.varve.faults.whole;

import io.varve.client.Index;
import io.varve.client.NewEvent;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexField;
import java.util.Optional;

/** The definitions that histories use. Two share each name, so a drop can change its meaning. */
enum ExpectedIndex {
  ID(Index.eventId("marker")),
  PAYLOAD(Index.data("marker", "", "Noted")),
  BUYER(Index.metadata("person", "/buyer").ignoringCase()),
  SELLER(Index.metadata("person", "/sellers", "Noted"));

  @SuppressWarnings("ImmutableEnumChecker") // the record copies its lists
  final Index definition;

  ExpectedIndex(Index definition) {
    this.definition = definition;
  }

  /** Starts an event with a value for each index. */
  static NewEvent.Builder noted(String source, String marker) {
    return NewEvent.builder(source, "Noted")
        .id(marker)
        .data('"' + marker + '"')
        .metadata(
            "{\"buyer\":\"P"
                + marker.charAt(0) % 4
                + "\",\"sellers\":[\"p"
                + marker.charAt(1) % 4
                + "\"],\"name\":\""
                + nameIn(marker)
                + "\"}")
        .tag("email:" + nameIn(marker));
  }

  /** The value that an erasure of fields removes from an event's metadata and tags. */
  static String nameIn(String marker) {
    return new StringBuilder(marker).reverse().toString();
  }

  IndexDefinition message() {
    IndexDefinition.Builder message =
        IndexDefinition.newBuilder()
            .setName(definition.name())
            .setIgnoreCase(definition.ignoreCase());
    for (Index.Field field : definition.fields()) {
      IndexField.Builder added = message.addFieldsBuilder().addAllTypes(field.types());
      switch (field.place()) {
        case DATA -> added.setData(field.pointer());
        case METADATA -> added.setMetadata(field.pointer());
        default -> added.setId(true);
      }
    }
    return message.build();
  }

  Optional<String> valueIn(NewEvent event) {
    String marker = event.id();
    if (marker.isEmpty() || (this != ID && !event.type().equals("Noted"))) {
      return Optional.empty();
    }
    return Optional.of(
        switch (this) {
          case ID, PAYLOAD -> marker;
          case BUYER -> "p" + marker.charAt(0) % 4;
          case SELLER -> "p" + marker.charAt(1) % 4;
        });
  }
}
