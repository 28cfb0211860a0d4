package io.varve.gateway.pages;

import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.openqa.selenium.ImmutableCapabilities;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.remote.RemoteWebDriver;

/** A session of Debian's {@code webkit2gtk-driver}, on a virtual display of its own. */
final class WebKitDriver extends RemoteWebDriver {
  private static final Path BROWSER =
      Checkout.file("tests/support/src/main/python/webkit_browser.py");
  private static final String LOG = "console.log";

  private final Process server;
  private final Path log;
  private int linesRead;

  private WebKitDriver(Process server, int port, Path profile) throws IOException {
    super(
        URI.create("http://127.0.0.1:" + port).toURL(),
        new ImmutableCapabilities(
            "timeouts",
            Map.of("script", Browser.TIMEOUT.toMillis(), "pageLoad", Browser.TIMEOUT.toMillis()),
            "webkitgtk:browserOptions",
            Map.of("binary", BROWSER.toString(), "args", List.of(profile.toString()))),
        /* enableTracing= */ false);
    this.server = server;
    this.log = profile.resolve(LOG);
  }

  static WebKitDriver start(Path profile) {
    // The driver would wait for ever for a browser that lacks python3-gi or gir1.2-webkit2-4.1.
    Programs.run(
        List.of("/usr/bin/python3", "-c", "import gi; gi.require_version('WebKit2', '4.1')"));
    int port = Ports.reserve();
    try {
      Process server =
          new ProcessBuilder(
                  Programs.find("xvfb-run").toString(),
                  "--auto-servernum",
                  Programs.find("WebKitWebDriver").toString(),
                  "--port=" + port)
              .redirectErrorStream(true)
              .redirectOutput(Files.createDirectories(profile).resolve(LOG).toFile())
              .start();
      try {
        Eventually.holds("WebKitWebDriver to listen", () -> listens(port));
        return new WebKitDriver(server, port, profile);
      } catch (RuntimeException | AssertionError e) {
        stop(server, server.descendants().toList());
        throw e;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the browser's output since the last call, which includes the pages' consoles. */
  List<String> console() {
    try {
      List<String> lines = Files.readAllLines(log).stream().skip(linesRead).toList();
      linesRead += lines.size();
      return lines;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** WebKit waits for the next frame, which an idle page never paints. */
  @Override
  public <X> X getScreenshotAs(OutputType<X> type) {
    executeScript("window.repaint = document.body.animate({ opacity: [1, 0.999] }, 60000)");
    X screenshot = super.getScreenshotAs(type);
    executeScript("repaint.cancel()");
    return screenshot;
  }

  @Override
  public void quit() {
    // Listed first, because the browser's children are orphaned when it exits.
    List<ProcessHandle> processes = server.descendants().toList();
    try {
      super.quit();
      Eventually.holds(
          "WebKit to save its profile",
          () -> processes.stream().noneMatch(WebKitDriver::writesProfile));
    } finally {
      stop(server, processes);
    }
  }

  private static boolean writesProfile(ProcessHandle process) {
    return process.info().command().orElse("").endsWith("WebKitNetworkProcess");
  }

  /** Leaves {@code xvfb-run} to exit by itself, so that it deletes its files. */
  private static void stop(Process server, List<ProcessHandle> descendants) {
    descendants.forEach(ProcessHandle::destroy);
    Eventually.holds(
        "WebKit to exit", () -> !server.isAlive() && descendants.stream().noneMatch(Browser::runs));
  }

  private static boolean listens(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException notYet) {
      return false;
    }
  }
}
