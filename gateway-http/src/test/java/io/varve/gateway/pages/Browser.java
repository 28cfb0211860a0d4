package io.varve.gateway.pages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.fail;

import io.varve.testing.Eventually;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.openqa.selenium.NoSuchFrameException;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.ScriptTimeoutException;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.logging.LoggingPreferences;
import org.openqa.selenium.remote.RemoteWebDriver;

/**
 * One headless Chromium or WebKit with a profile of its own, driven by Selenium. Only Chromium
 * supports {@link #cdp}, {@link #look}, {@link #network} and {@link #kill}.
 *
 * <p>{@code -Dvarve.browser} and {@code -Dvarve.browser.driver} name other Chromium executables.
 * For one thread.
 */
public final class Browser implements AutoCloseable {

  /** The timeout for page operations, generous enough for a slow, shared machine. */
  public static final Duration TIMEOUT = Eventually.TIMEOUT;

  /** A script that returns all keys and values in the origin's IndexedDB, as text. */
  public static final String ALL_OF_INDEXED_DB =
      """
      const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      let text = '';
      for (const { name } of await indexedDB.databases()) {
        const database = await done(indexedDB.open(name));
        for (const name of database.objectStoreNames) {
          const store = () => database.transaction(name).objectStore(name);
          text += JSON.stringify([await done(store().getAllKeys()), await done(store().getAll())]);
        }
        database.close();
      }
      return text;
      """;

  private static final Path SCREENSHOTS = Path.of("target", "screenshots");

  private final RemoteWebDriver driver;
  private final Path profile;
  private boolean killed;

  private Browser(RemoteWebDriver driver, Path profile) {
    this.driver = driver;
    this.profile = profile;
  }

  /** WebKit is Safari's engine. */
  public enum Engine {
    CHROMIUM,
    WEBKIT;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static Stream<Engine> engines() {
    String names = System.getProperty("varve.browser.engines", "chromium,webkit");
    return Stream.of(names.toUpperCase(Locale.ROOT).split(",")).map(Engine::valueOf);
  }

  /**
   * Viewport and color scheme settings.
   *
   * @param width the window's width in CSS pixels
   * @param height the window's height in CSS pixels
   * @param dark whether the system prefers a dark color scheme
   * @param scale device pixels per CSS pixel
   */
  public record Look(int width, int height, boolean dark, double scale) {

    /** A desktop's window. */
    public static Look desktop() {
      return new Look(1280, 820, false, 1);
    }

    /** A small phone in portrait orientation. */
    public static Look phone() {
      return new Look(360, 740, false, 2);
    }

    /** Returns a copy that prefers a dark color scheme. */
    public Look inTheDark() {
      return new Look(width, height, true, scale);
    }
  }

  /** Fails the test if Chromium or its driver is missing. */
  public static void require() {
    if (executable("varve.browser", "chromium").isPresent()
        && executable("varve.browser.driver", "chromedriver").isPresent()) {
      return;
    }
    fail(
        "no Chromium here: install chromium and chromium-driver, or name them with"
            + " -Dvarve.browser and -Dvarve.browser.driver");
  }

  /** Starts a desktop browser on a profile, which survives a restart. */
  public static Browser open(Engine engine, Path profile) {
    if (engine == Engine.CHROMIUM) {
      return open(profile, Look.desktop());
    }
    return new Browser(WebKitDriver.start(profile.toAbsolutePath()), profile);
  }

  /**
   * Starts Chromium on a profile, which survives a restart.
   *
   * @param profile the profile directory
   * @param look the viewport and color scheme
   * @param more additional Chromium arguments
   */
  public static Browser open(Path profile, Look look, String... more) {
    require();
    // Makes the profile's location independent of Chromium's working directory.
    Path home = profile.toAbsolutePath();
    ChromeOptions options = new ChromeOptions();
    options.setBinary(executable("varve.browser", "chromium").orElseThrow());
    options.addArguments(
        "--headless",
        "--no-sandbox",
        "--disable-gpu",
        "--disable-quic",
        "--disable-dev-shm-usage",
        "--no-first-run",
        "--no-default-browser-check",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        // Preloading these internal pages takes more than half of Chromium's startup time.
        "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess",
        // Do not throttle background windows.
        "--disable-background-timer-throttling",
        "--disable-backgrounding-occluded-windows",
        "--disable-renderer-backgrounding",
        "--user-data-dir=" + home,
        "--window-size=" + look.width() + "," + look.height());
    options.addArguments(more);
    LoggingPreferences logs = new LoggingPreferences();
    logs.enable(LogType.BROWSER, Level.ALL);
    options.setCapability(ChromeOptions.LOGGING_PREFS, logs);
    ChromeDriverService service =
        new ChromeDriverService.Builder()
            .usingDriverExecutable(executable("varve.browser.driver", "chromedriver").orElseThrow())
            .usingAnyFreePort()
            .build();
    ChromeDriver driver = new ChromeDriver(service, options);
    Browser browser = new Browser(driver, home);
    try {
      driver.manage().timeouts().pageLoadTimeout(TIMEOUT).scriptTimeout(TIMEOUT);
      browser.look(look);
      return browser;
    } catch (RuntimeException e) {
      browser.close();
      throw e;
    }
  }

  /** Returns the driver, for operations that this class does not wrap. */
  public RemoteWebDriver driver() {
    return driver;
  }

  /** Applies a viewport and color scheme to the current tab. */
  public void look(Look look) {
    cdp(
        "Emulation.setDeviceMetricsOverride",
        Map.of(
            "width",
            look.width(),
            "height",
            look.height(),
            "deviceScaleFactor",
            look.scale(),
            "mobile",
            look.width() < 600));
    cdp(
        "Emulation.setEmulatedMedia",
        Map.of(
            "features",
            List.of(
                Map.of("name", "prefers-color-scheme", "value", look.dark() ? "dark" : "light"))));
  }

  /** Resets the browser to one empty, online tab, and clears the site's storage and the console. */
  public void forget(URI site) {
    closeTabs();
    network(true);
    look(Look.desktop());
    cdp("Storage.clearDataForOrigin", Map.of("origin", site.toString(), "storageTypes", "all"));
    log();
  }

  /** Leaves one empty tab. */
  public void closeTabs() {
    List<String> tabs = List.copyOf(driver.getWindowHandles());
    tabs.stream().skip(1).forEach(tab -> driver.switchTo().window(tab).close());
    driver.switchTo().window(tabs.get(0));
    driver.get("about:blank");
  }

  /** Takes the current tab online or offline. */
  public void network(boolean connected) {
    cdp("Network.enable", Map.of());
    cdp(
        "Network.emulateNetworkConditions",
        Map.of(
            "offline", !connected, "latency", 0, "downloadThroughput", -1, "uploadThroughput", -1));
  }

  /** Sends a Chrome DevTools Protocol command to the current tab. */
  public Map<String, Object> cdp(String command, Map<String, Object> parameters) {
    return ((ChromeDriver) driver).executeCdpCommand(command, parameters);
  }

  /**
   * Runs an async function's body in the page and waits for what it returns; {@code arguments} are
   * in {@code args}.
   */
  public Object run(String body, Object... arguments) {
    String script =
        "const done = arguments[arguments.length - 1];"
            + " const args = [...arguments].slice(0, -1);"
            + " (async () => {"
            + body
            + "})().then((value) => done({ value: value ?? null }),"
            + " (error) => done({ error: `${error} ${error?.stack}` }));";
    Map<?, ?> answer =
        (Map<?, ?>)
            Objects.requireNonNull(
                driver.executeAsyncScript(script, arguments), "the script gave no answer");
    if (answer.get("error") != null) {
      throw new WebDriverException("in the page: " + answer.get("error"));
    }
    Object value = answer.get("value");
    return value == null ? Optional.empty() : value;
  }

  /** Returns a data attribute of the body, or an empty string if it is absent. */
  public String data(String attribute) {
    Object value =
        driver.executeScript(
            "return document.body?.getAttribute('data-' + arguments[0]) ?? ''", attribute);
    return String.valueOf(value);
  }

  /** Waits until a data attribute of the body has this value. */
  public void awaitData(String attribute, String value) {
    await(
        () -> "data-" + attribute + " to be " + value + " but it is " + data(attribute),
        () -> data(attribute).equals(value));
  }

  /** Waits for a condition, tolerating navigation. {@code what} describes it in a failure. */
  public void await(Supplier<String> what, BooleanSupplier holds) {
    Eventually.holds(
        "the page",
        TIMEOUT,
        () -> {
          try {
            return holds.getAsBoolean();
          } catch (ScriptTimeoutException pageWasLeft) {
            // ChromeDriver throws this immediately if the page unloads during a script. A real
            // script timeout also exhausts this wait's timeout, so the wait still fails.
            return false;
          } catch (WebDriverException e) {
            // WebKit's driver reports it this way.
            if (String.valueOf(e.getMessage()).contains("before the unload event")
                || e instanceof NoSuchFrameException) {
              return false;
            }
            throw e;
          }
        },
        () -> what.get() + "; the page says: " + log());
  }

  /** Returns the console messages since the last call, or none if the browser was killed. */
  public List<String> log() {
    if (killed) {
      return List.of();
    }
    if (driver instanceof WebKitDriver webKit) {
      return webKit.console();
    }
    return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
        .map(entry -> entry.getLevel() + " " + entry.getMessage())
        .toList();
  }

  /** Saves a screenshot of the current tab to {@code target/screenshots/NAME.png}. */
  public Path screenshot(String name) {
    try {
      Files.createDirectories(SCREENSHOTS);
      Path file = SCREENSHOTS.resolve(name + ".png");
      Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
      return file;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills all of this browser's processes to simulate a crash. */
  public void kill() {
    List<ProcessHandle> mine =
        ProcessHandle.current()
            .descendants()
            .filter(this::isOfThisProfile)
            .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
            .distinct()
            .toList();
    if (mine.isEmpty()) {
      fail("found no process of the browser on " + profile);
    }
    mine.forEach(ProcessHandle::destroyForcibly);
    killed = true;
    await(() -> mine + " to end", () -> mine.stream().noneMatch(Browser::runs));
    close();
  }

  // An exited process remains a zombie until its parent reaps it, which some parents never do.
  static boolean runs(ProcessHandle process) {
    try {
      String stat = Files.readString(Path.of("/proc", process.pid() + "", "stat"), ISO_8859_1);
      return stat.charAt(stat.lastIndexOf(')') + 2) != 'Z';
    } catch (IOException e) {
      return false;
    }
  }

  // Reads /proc, because the JDK may truncate long command lines.
  private boolean isOfThisProfile(ProcessHandle process) {
    try {
      String commandLine =
          Files.readString(Path.of("/proc", process.pid() + "", "cmdline"), ISO_8859_1);
      return List.of(commandLine.split("\0")).contains("--user-data-dir=" + profile);
    } catch (IOException e) {
      return false; // The process has exited.
    }
  }

  @Override
  public void close() {
    try {
      driver.quit();
    } catch (WebDriverException e) {
      // The browser has already exited. The driver process is still stopped.
    }
  }

  private static Optional<File> executable(String property, String name) {
    String named = System.getProperty(property);
    if (named != null) {
      return Optional.of(new File(named)).filter(File::canExecute);
    }
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
        .map(directory -> new File(directory, name))
        .filter(File::canExecute)
        .findFirst();
  }
}
