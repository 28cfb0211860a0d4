package io.varve.client.internal.transport;

import com.google.protobuf.Message;
import io.grpc.Channel;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.LogServiceGrpc;
import java.security.CodeSource;
import java.util.function.Supplier;

/** Libraries that an application may have in another version than the client brings. */
public final class Libraries {

  /** That of the generated code, which refuses an older one. */
  static final String PROTOBUF = "4.33.2";

  /** The oldest that was tried. */
  static final String GRPC = "1.83.0";

  private Libraries() {}

  /**
   * Says at the start, in words, what the first call would say as a missing method.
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
