package io.varve.statemachine.store.column;

import com.google.protobuf.ByteString;
import io.varve.statemachine.store.codec.ChainHasher;
import io.varve.statemachine.store.codec.Sha256;

/**
 * The settings fixed when a log is founded.
 *
 * @param logIdentity the log identity, 16 bytes
 * @param log the log's name
 * @param dedupWindow for how many positions an append id is remembered, 0 to 2^63−1
 * @param scopeStepLimit how many steps the scopes of one append may take, 0 to 2^63−1
 */
public record LogSettings(
    ByteString logIdentity, String log, long dedupWindow, long scopeStepLimit) {

  /** Derives another log's settings. Its identity is the first 16 bytes of SHA-256(seed ‖ name). */
  public LogSettings of(String name, ByteString identitySeed) {
    byte[] input = identitySeed.concat(ByteString.copyFromUtf8(name)).toByteArray();
    byte[] hash = new byte[ChainHasher.BYTES];
    Sha256 sha256 = new Sha256();
    sha256.update(input, 0, input.length);
    sha256.digest(hash);
    return new LogSettings(ByteString.copyFrom(hash, 0, 16), name, dedupWindow, scopeStepLimit);
  }
}
