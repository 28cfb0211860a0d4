package io.varve.client.internal.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.internal.transport.Uuids;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class UuidSourceTest {
  @Test
  void generatesDistinctVersion4Uuids() {
    UuidSource source = new UuidSource();
    Set<UUID> drawn = new HashSet<>();
    for (int i = 0; i < 10_000; i++) {
      UUID uuid = source.next();
      assertThat(uuid.version()).isEqualTo(4);
      assertThat(uuid.variant()).isEqualTo(2);
      drawn.add(uuid);
    }
    assertThat(drawn).hasSize(10_000);
    UUID uuid = UUID.fromString("00112233-4455-6677-8899-aabbccddeeff");
    assertThat(Uuids.toBytes(uuid).byteAt(0)).isZero();
    assertThat(Uuids.toBytes(uuid).byteAt(15)).isEqualTo((byte) 0xff);
    assertThat(Uuids.fromBytes(Uuids.toBytes(uuid))).contains(uuid);
  }
}
