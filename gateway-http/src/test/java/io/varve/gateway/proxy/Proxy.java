package io.varve.gateway.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.Programs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs one of Debian's reverse proxies in front of a local gateway. */
public final class Proxy implements AutoCloseable {
  private final Process process;
  private final int port;

  private Proxy(Process process, int port) {
    this.process = process;
    this.port = port;
  }

  /**
   * Starts nginx.
   *
   * @param directory the directory for its files
   * @param server additional directives for the server block
   */
  public static Proxy nginx(Path directory, int gateway, String server) throws IOException {
    int port = Ports.reserve();
    Path configuration =
        Files.writeString(
            directory.resolve("nginx.conf"),
            """
            daemon off;
            pid %1$s/nginx.pid;
            error_log %1$s/error.log;
            events {}
            http {
              access_log off;
              client_body_temp_path %1$s/body;
              proxy_temp_path %1$s/proxy;
              fastcgi_temp_path %1$s/fastcgi;
              uwsgi_temp_path %1$s/uwsgi;
              scgi_temp_path %1$s/scgi;
              server {
                listen 127.0.0.1:%2$d;
                %4$s
                location / {
                  proxy_pass http://127.0.0.1:%3$d;
                }
              }
            }
            """
                .formatted(directory, port, gateway, server));
    return start(directory, port, "nginx", "-p", directory + "", "-c", configuration + "");
  }

  /** Starts HAProxy with Debian's default timeouts. */
  public static Proxy haproxy(Path directory, int gateway) throws IOException {
    int port = Ports.reserve();
    Path configuration =
        Files.writeString(
            directory.resolve("haproxy.cfg"),
            """
            defaults
              mode http
              timeout connect 5000
              timeout client 50000
              timeout server 50000
            listen varve
              bind 127.0.0.1:%d
              server gateway 127.0.0.1:%d
            """
                .formatted(port, gateway));
    return start(directory, port, "haproxy", "-db", "-f", configuration + "");
  }

  /** Starts Varnish. */
  public static Proxy varnish(Path directory, int gateway) throws IOException {
    int port = Ports.reserve();
    return start(
        directory,
        port,
        "varnishd",
        "-F",
        "-n",
        directory.resolve("varnish") + "",
        "-a",
        "127.0.0.1:" + port,
        "-b",
        "127.0.0.1:" + gateway,
        "-s",
        "malloc,16m");
  }

  /** Returns the listening port on 127.0.0.1. */
  public int port() {
    return port;
  }

  private static Proxy start(Path directory, int port, String name, String... arguments)
      throws IOException {
    List<String> command = new ArrayList<>(List.of(Programs.find(name).toString()));
    command.addAll(List.of(arguments));
    Path output = directory.resolve(name + ".txt");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    Proxy proxy = new Proxy(process, port);
    try {
      Eventually.value(() -> !process.isAlive() || isListening(port), over -> over);
      assertThat(process.isAlive()).as(Files.readString(output)).isTrue();
    } catch (Throwable e) {
      proxy.close();
      throw e;
    }
    return proxy;
  }

  private static boolean isListening(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() {
    process.destroy();
    try {
      assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
