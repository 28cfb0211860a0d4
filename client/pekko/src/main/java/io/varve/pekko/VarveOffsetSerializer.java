package io.varve.pekko;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.UUID;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/** Stores a {@link VarveOffset} as {@code IDENTITY:POSITION:DELIVERED}. Pekko creates it. */
public final class VarveOffsetSerializer extends SerializerWithStringManifest {
  private final int identifier;

  /** Reads the identifier from {@code pekko.actor.serialization-identifiers}. */
  public VarveOffsetSerializer(ExtendedActorSystem system) {
    identifier =
        system
            .settings()
            .config()
            .getInt("pekko.actor.serialization-identifiers.\"" + getClass().getName() + "\"");
  }

  @Override
  public int identifier() {
    return identifier;
  }

  @Override
  public String manifest(Object offset) {
    return "V";
  }

  @Override
  public byte[] toBinary(Object value) {
    VarveOffset offset = (VarveOffset) value;
    return (offset.logIdentity() + ":" + offset.position() + ":" + offset.delivered)
        .getBytes(UTF_8);
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) {
    String[] parts = new String(bytes, UTF_8).split(":", -1);
    return new VarveOffset(
        UUID.fromString(parts[0]), Long.parseLong(parts[1]), Integer.parseInt(parts[2]));
  }
}
