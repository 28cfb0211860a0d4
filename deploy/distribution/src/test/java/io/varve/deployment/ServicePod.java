package io.varve.deployment;

import io.varve.faults.CallersProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A client service in a pod, which appends, reads back and subscribes until it is stopped. */
final class ServicePod implements AutoCloseable {
  private final Operator operator;
  private final String kubectl;
  private final CallersProcess callers;

  /**
   * Starts the service with the certificate in the operator's directory {@code client}.
   *
   * @param image the image that provides the Java client
   * @param token empty for a cluster without TLS
   */
  ServicePod(Operator operator, String namespace, String image, String target, String token)
      throws IOException {
    this.operator = operator;
    this.kubectl = "kubectl --namespace " + namespace;
    operator.startIdlePod(namespace, "service", image);
    List<String> classPath = new ArrayList<>(List.of("/opt/varve/lib/*"));
    for (String entry : ContainerWorkspace.callersClassPath()) {
      classPath.add("/tmp/" + classPath.size() + "-" + Path.of(entry).getFileName());
      operator.type(
          "%s cp '%s' service:%s".formatted(kubectl, entry, classPath.get(classPath.size() - 1)));
    }
    if (!token.isEmpty()) {
      renewCertificate();
    }
    // Only the client's deadline fails a call, since latency depends on the machine.
    String java =
        "exec %s exec --stdin service -- env VARVE_TOKEN=%s java %s -XX:+UseSerialGC -Xmx128m -Dvarve.callers.slowestSeconds=60 -Djava.library.path=/opt/varve/lib/native -cp '%s' %s %s %s"
            .formatted(
                kubectl,
                token,
                ContainerWorkspace.FRUGAL_JVM,
                String.join(":", classPath),
                CallersProcess.class.getName(),
                target,
                token.isEmpty() ? "" : "/tmp/client");
    callers = new CallersProcess(operator.shell(java), operator.directory.resolve("service.log"));
  }

  /** Copies the operator's current certificate files into the pod. */
  void renewCertificate() {
    operator.type(
        "tar --create client | "
            + kubectl
            + " exec --stdin service -- tar --extract --directory /tmp");
  }

  String machine() {
    return operator.type(kubectl + " get pod service --output jsonpath={.spec.nodeName}");
  }

  /** Stops it, and fails if a call has failed or an event was missed. */
  void assertUndisturbed() throws IOException {
    callers.assertUndisturbed();
  }

  @Override
  public void close() throws IOException {
    callers.close();
  }
}
