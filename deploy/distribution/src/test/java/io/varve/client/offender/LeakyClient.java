package io.varve.client.offender;

import io.grpc.Channel;
import io.varve.statemachine.AppendOutcome;
import java.util.Optional;
import org.rocksdb.Options;

/** Exposes and depends on types that are forbidden to the client. */
public final class LeakyClient {
  private LeakyClient() {}

  /** Exposes a gRPC type inside a type argument. */
  public static Optional<Channel> channel() {
    return Optional.empty();
  }

  static Class<?> server() {
    return Options.class;
  }

  static Optional<AppendOutcome> outcome() {
    return Optional.empty();
  }
}
