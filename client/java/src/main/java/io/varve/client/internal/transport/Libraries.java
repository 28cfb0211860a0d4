package io.varve.client.internal.transport;

import com.google.protobuf.Message;
import io.grpc.Channel;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.LogServiceGrpc;
import java.security.CodeSource;
import java.util.function.Supplier;

/** Checks the dependencies that an application's build may override or merge. */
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
    registerLostProviders();
  }

  /**
   * Several of gRPC's jars have service files of the same name, and a merged jar often keeps only
   * one. Without these providers, no channel can connect.
   */
  private static synchronized void registerLostProviders() {
    LoadBalancerRegistry balancers = LoadBalancerRegistry.getDefaultRegistry();
    if (balancers.getProvider("pick_first") == null) {
      balancers.register(
          provider("io.grpc.internal.PickFirstLoadBalancerProvider", LoadBalancerProvider.class));
    }
    NameResolverRegistry resolvers = NameResolverRegistry.getDefaultRegistry();
    if (resolvers.getProviderForScheme("dns") == null) {
      resolvers.register(
          provider("io.grpc.internal.DnsNameResolverProvider", NameResolverProvider.class));
    }
  }

  private static <T> T provider(String name, Class<T> type) {
    try {
      return Class.forName(name).asSubclass(type).getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "the Varve client needs "
              + name
              + ": keep all classes of grpc-core in the jar, and merge the files in META-INF/services",
          e);
    }
  }

  private static void require(String what, Supplier<?> use, Supplier<Class<?>> type) {
    try {
      var _ = use.get();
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
