package io.varve.gateway;

import com.linecorp.armeria.common.FlagsProvider;
import org.jspecify.annotations.Nullable;

/** Process-wide Armeria settings. Public only for {@link java.util.ServiceLoader}. */
public final class ServerFlags implements FlagsProvider {

  /** Overrides Armeria's defaults, but not system properties. */
  private static final int PRIORITY = 10;

  /** For the service loader. */
  public ServerFlags() {}

  @Override
  public int priority() {
    return PRIORITY;
  }

  /** Source names in query strings are not paths, so {@code a/../b} is valid. */
  @Override
  public @Nullable Boolean allowDoubleDotsInQueryString() {
    return true;
  }

  /**
   * Gives a client that requested a close time to close first, so that an error response still
   * reaches it while it is sending its body.
   */
  @Override
  public Long defaultHttp1ConnectionCloseDelayMillis() {
    return 1_000L;
  }

  /** Armeria may mistake the version of Ratis's shaded Netty for ours. */
  @Override
  public Boolean warnNettyVersions() {
    return false;
  }
}
