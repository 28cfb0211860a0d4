package io.varve.client.internal.transport;

import com.google.protobuf.Message;
import io.grpc.Channel;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.LogServiceGrpc;
import java.security.CodeSource;
import java.util.function.Supplier;

/** Checks the versions of dependencies that an application may override. */
public final class Libraries {

  /** The version of the generated code, which rejects an older runtime. */
  static final String PROTOBUF = "4.33.2";

  /** The oldest tested version. */
  static final String GRPC = "1.83.0";

  private Libraries() {}

  /**
   * Fails at start-up with a clear message instead of a linkage error on the first call.
   *
   * @throws IllegalStateException if a library is too old
   */
  public static void check() {
    require(
        "Protocol Buffers " + PROTOBUF + " or newer (com.google.protobuf:protobuf-java)",
        () -> GetHeadRequest.getDefaultInstance(),
        () -> Message.class);
    require(
        "gRPC " + GRPC + " or newer (io.grpc:grpc-bom)",
        () -> LogServiceGrpc.getGetHeadMethod(),
        () -> Channel.class);
  }

  private static void require(String what, Supplier<?> use, Supplier<Class<?>> type) {
    try {
      Object unused = use.get();
    } catch (LinkageError tooOld) {
      throw new IllegalStateException(
          "the Varve client needs " + what + "; this application has " + location(type), tooOld);
    }
  }

  private static String location(Supplier<Class<?>> type) {
    try {
      CodeSource source = type.get().getProtectionDomain().getCodeSource();
      return source == null ? "another" : String.valueOf(source.getLocation());
    } catch (LinkageError missing) {
      return "none";
    }
  }
}
