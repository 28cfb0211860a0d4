package io.varve.gateway.endpoints;

import io.varve.client.Bytes;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.Json;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.ProblemException;
import io.varve.sources.Intents;
import java.util.List;
import java.util.Map;

/** Validates pushed intents and records the caller in their metadata. */
final class PushedIntents {
  private PushedIntents() {}

  /** Throws a {@link ProblemException} unless a client may push this intent. */
  static void check(Caller caller, String client, NewEvent intent, String path) {
    Access.requireIntent(caller, client, intent, path);
    if (!Intents.isId(intent.id())) {
      throw ProblemException.invalid(path + ".id", "an intent needs an id of " + Intents.ID_RULE);
    }
    if (!intent.key().isEmpty()) {
      throw ProblemException.invalid(path + ".key", "an intent must not have a key");
    }
    String field = path + ".metadata";
    try {
      JsonReader.object(
          metadata(intent),
          (name, value) -> {
            if (name.equals(Intents.ASKER)) {
              throw ProblemException.invalid(
                  field, "'" + Intents.ASKER + "' is reserved: the gateway sets it");
            } else if (name.equals(Intents.BUILDS_ON) && !Intents.isId(value.text(name))) {
              throw ProblemException.invalid(
                  field, "'" + Intents.BUILDS_ON + "' must be an intent id");
            }
            value.skip();
          });
    } catch (ProblemException e) {
      throw ProblemException.invalid(field, "invalid intent metadata: " + e.problem().detail());
    }
  }

  /** Adds the caller's user and grants to a validated intent. Other events are unchanged. */
  static NewEvent withAsker(Caller caller, NewEvent event) {
    if (!Intents.areIn(event.source())) {
      return event;
    }
    String asker =
        Json.object(out -> {
          if (caller.user().isPresent()) {
            out.writeStringProperty("user", caller.user().get());
          }
          for (Map.Entry<String, List<String>> right :
              List.of(
                  Map.entry("read", caller.grants().read()),
                  Map.entry("append", caller.grants().append()))) {
            out.writeName(right.getKey());
            out.writeArray(right.getValue().toArray(String[]::new), 0, right.getValue().size());
          }
        });
    // Splice the text, because parsing would round numbers in the device's metadata.
    String own = metadata(event).substring(1);
    return event.toBuilder()
        .metadata(
            Bytes.utf8("{\"" + Intents.ASKER + "\":" + asker + (own.equals("}") ? "" : ",") + own))
        .build();
  }

  private static String metadata(NewEvent intent) {
    return intent.metadata().isEmpty()
        ? "{}"
        : Json.compact(intent.metadata().asByteBuffer()).orElse("");
  }
}
