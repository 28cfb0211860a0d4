package io.varve.client;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A {@link RealNode} for each test class that inherits this extension. The classes run at the same
 * time, so they cannot inherit one node.
 */
public final class RealNodes implements BeforeAllCallback, AfterAllCallback {
  private final Map<Class<?>, RealNode> nodes = new ConcurrentHashMap<>();

  /** The node of a test class. */
  public RealNode of(Class<?> tests) {
    return Objects.requireNonNull(nodes.get(tests), tests.getName());
  }

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    RealNode node = new RealNode();
    nodes.put(context.getRequiredTestClass(), node);
    node.beforeAll(context);
  }

  @Override
  public void afterAll(ExtensionContext context) throws Exception {
    of(context.getRequiredTestClass()).afterAll(context);
  }
}
