package io.varve.deployment;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Sends requests without credentials. Runs in a pod, as one class file that needs only the JDK. */
final class Neighbor {
  /** The preface of HTTP/2 and an empty SETTINGS frame, which a gRPC server answers. */
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

  private Neighbor() {}

  /**
   * Prints each URL with its HTTP status, "answered" or "closed". Fails if a port is unreachable.
   *
   * @param arguments the CA's certificate, then URLs; one without a path gets the HTTP/2 preface
   */
  public static void main(String[] arguments) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    try (InputStream in = Files.newInputStream(Path.of(arguments[0]))) {
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    for (int i = 1; i < arguments.length; i++) {
      URI url = URI.create(arguments[i]);
      try (Socket plain = new Socket(url.getHost(), url.getPort())) {
        Socket socket =
            url.getScheme().equals("https")
                ? tls.getSocketFactory().createSocket(plain, url.getHost(), url.getPort(), true)
                : plain;
        System.out.println(url + " " + ask(socket, url));
      }
    }
  }

  private static String ask(Socket socket, URI url) throws IOException {
    String request =
        url.getPath().isEmpty()
            ? PREFACE
            : "GET %s HTTP/1.1\r\nHost: %s\r\n\r\n".formatted(url.getPath(), url.getAuthority());
    socket.setSoTimeout(60_000);
    try {
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
      String answer = new String(socket.getInputStream().readNBytes(12), ISO_8859_1);
      if (answer.startsWith("HTTP/1.1 ")) {
        return answer.substring(9);
      }
      // A TLS alert starts with 21.
      return answer.isEmpty() || answer.charAt(0) == 21 ? "closed" : "answered";
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException _) {
      return "closed";
    }
  }
}
