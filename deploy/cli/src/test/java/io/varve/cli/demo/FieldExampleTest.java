package io.varve.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.DocumentedCommands;
import io.varve.gateway.pages.Browser;
import io.varve.gateway.pages.InEachBrowser;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.Programs;
import io.varve.testing.TypeScriptPackage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebElement;

/**
 * Uses {@code docs/examples/field} as its README says. Offline means that its servers are stopped.
 */
@Tag("system")
class FieldExampleTest {
  private static final int PORT = Ports.reserveRange(5);
  private static final String ADDRESS = "http://127.0.0.1:" + PORT + "/";
  private static final String RECORDS =
      """
      return [...document.querySelectorAll('article')]
        .map((record) => [...record.querySelectorAll('[name]')].map(({ value }) => value).join('|')).join();
      """;

  @TempDir static Path clone;
  private static Path example;

  @TempDir Path directory;
  private Process servers;

  @BeforeAll
  static void copyExample() throws Exception {
    TypeScriptPackage.copy(clone);
    example = TypeScriptPackage.copyFieldExample(clone);
    new DocumentedCommands(clone); // Writes the launcher.
  }

  @AfterEach
  void deleteData() {
    stopServers();
    Programs.run(List.of("rm", "-rf", example.resolve(".varve").toString()));
  }

  @InEachBrowser
  void twoUsersShareAProjectAndWorkOffline(Browser.Engine engine) throws Exception {
    startServers();
    try (Device laptop = new Device(engine, directory.resolve("laptop"));
        Device tablet = new Device(engine, directory.resolve("tablet"))) {
      shareProject(laptop, tablet);
      stopServers();
      workOffline(laptop, tablet);
      startServers();
      mergeEdits(laptop, tablet);
      stopServers();
      loseAccess(laptop, tablet);
      handOver(tablet);
    }
  }

  private static void shareProject(Device ada, Device bob) {
    ada.signIn("ada");
    bob.signIn("bob");
    ada.submit("New project", "Harbour bridge");
    ada.sees("h2", "Harbour bridge");
    ada.submit("New record", "Pier 3");
    ada.submit("New record", "Railing");
    ada.submit("New record", "Pump");
    ada.submit("Colleague", "bob");
    bob.seesRecords("Pier 3||,Railing||,Pump||");
  }

  private static void workOffline(Device ada, Device bob) {
    ada.submit("New project", "Depot");
    ada.sees("h2", "Depot");
    ada.click("Harbour bridge");
    ada.click("Pump", "Depot");
    ada.click("Railing", "Delete");
    ada.typeNotes("Pier 3", "crack wall" + Keys.LEFT.toString().repeat(4) + "in the north ");
    ada.awaitStored("crack in the north wall");
    ada.restart();
    ada.click("Depot");
    ada.seesRecords("Pump||");
    ada.click("Harbour bridge");
    ada.seesRecords("Pier 3||crack in the north wall");
    ada.close();

    bob.click("Pier 3", "Needs repair");
    bob.typeNotes("Railing", "loose bolts");
    bob.awaitStored("loose bolts");
    bob.restart();
    bob.seesRecords("Pier 3|Needs repair|,Railing||loose bolts,Pump||");
    bob.sees("[role=status]", "offline, 12 unsent");
    bob.screenshot("offline");
    bob.close();
  }

  /** Ada syncs first, so Bob's edit of the railing follows its deletion. */
  private static void mergeEdits(Device ada, Device bob) {
    for (Device device : List.of(ada, bob)) {
      device.open();
      device.sees("[role=status]", "online");
    }
    for (Device device : List.of(ada, bob)) {
      device.click("Harbour bridge");
      device.seesRecords("Pier 3|Needs repair|crack in the north wall");
    }
    ada.screenshot("merged");
    assertThat(bob.stored()).contains("Harbour bridge", "Pier 3").doesNotContain("Depot");
  }

  private void loseAccess(Device ada, Device bob) throws IOException {
    bob.click("Pier 3", "Unsafe");
    bob.awaitStored("Unsafe");
    bob.close();
    startServers();
    ada.browser.driver().navigate().refresh();
    ada.click("Harbour bridge");
    ada.click("Remove bob");
    ada.await("return document.querySelector('main').textContent", text -> !text.contains("bob"));

    bob.open();
    bob.sees("main", "No projects");
    bob.sees("aside", "condition: \"Unsafe\" (no access to the project)");
    bob.screenshot("withdrawn");
    Eventually.value(bob::stored, text -> !text.matches(".*(Harbour bridge|Pier 3).*"));
  }

  private static void handOver(Device tablet) {
    tablet.click("Sign out");
    tablet.browser.driver().switchTo().alert().accept();
    tablet.sees(".welcome", "Sign in");
    assertThat(tablet.stored()).doesNotContain("projects/", "\"bob\"");
    assertThat(tablet.browser.run("return localStorage.length")).isEqualTo(0L);

    tablet.signIn("ada");
    tablet.click("Depot");
    tablet.seesRecords("Pump||");
    tablet.click("Harbour bridge");
    tablet.seesRecords("Pier 3|Needs repair|crack in the north wall");
  }

  private void startServers() throws IOException {
    boolean built = Files.exists(example.resolve("target"));
    Path log = directory.resolve("servers.log");
    ProcessBuilder npm = new ProcessBuilder("npm", "start", "--ignore-scripts=" + built);
    npm.environment().put("PORT", Integer.toString(PORT));
    servers =
        npm.directory(example.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    Eventually.holds(
        "npm start",
        Duration.ofMinutes(5),
        () -> !servers.isAlive() || Files.readString(log).contains(ADDRESS));
    assertThat(log).content().contains(ADDRESS);
  }

  /** Stopping npm must stop everything that it started. */
  private void stopServers() {
    List<ProcessHandle> started = servers.descendants().toList();
    servers.destroy();
    try {
      // Unlike isAlive, this does not count zombies.
      Eventually.holds(
          "the servers to exit",
          () -> started.stream().allMatch(process -> process.info().command().isEmpty()));
    } finally {
      started.forEach(ProcessHandle::destroyForcibly);
    }
  }

  private static final class Device implements AutoCloseable {
    private final Browser.Engine engine;
    private final Path profile;
    private Browser browser;

    Device(Browser.Engine engine, Path profile) {
      this.engine = engine;
      this.profile = profile;
      open();
    }

    void open() {
      browser = Browser.open(engine, profile);
      browser.driver().get(ADDRESS);
    }

    void restart() {
      close();
      open();
    }

    String stored() {
      return browser.run(Browser.ALL_OF_INDEXED_DB).toString();
    }

    /** An edit is shown before it is durable. */
    void awaitStored(String expected) {
      await(Browser.ALL_OF_INDEXED_DB, text -> text.contains(expected));
    }

    void signIn(String user) {
      click("Sign in");
      sees("h2", "Development login");
      find("//input[@name='user']").sendKeys(user, Keys.ENTER);
      sees("header b", user);
      sees("[role=status]", "online");
      browser.run("await navigator.serviceWorker.ready");
    }

    void submit(String label, String text) {
      String input = "//input[@aria-label='" + label + "']";
      find(input).sendKeys(text, Keys.ENTER);
      browser.await(
          () -> "the form to reset", () -> "".equals(find(input).getDomProperty("value")));
    }

    void typeNotes(String record, String keys) {
      find("//article[input/@value='" + record + "']//textarea").sendKeys(keys);
    }

    void click(String button) {
      find("//button[.='" + button + "' or @aria-label='" + button + "']").click();
    }

    void click(String record, String text) {
      find("//article[input/@value='" + record + "']//*[text()='" + text + "']").click();
    }

    void sees(String selector, String expected) {
      await(
          "return document.querySelector('" + selector + "')?.textContent",
          text -> text.contains(expected));
    }

    void seesRecords(String expected) {
      await(RECORDS, expected::equals);
    }

    void await(String script, Predicate<String> holds) {
      browser.await(
          () -> "a change of '" + browser.run(script) + "' in " + pageText(),
          () -> holds.test(browser.run(script).toString()));
    }

    void screenshot(String name) {
      browser.screenshot("field-" + engine + "-" + name);
    }

    private WebElement find(String xpath) {
      browser.await(
          () -> xpath + " in " + pageText(),
          () -> !browser.driver().findElements(By.xpath(xpath)).isEmpty());
      return browser.driver().findElement(By.xpath(xpath));
    }

    private Object pageText() {
      return browser.run("return document.body.textContent");
    }

    @Override
    public void close() {
      browser.close();
    }
  }
}
