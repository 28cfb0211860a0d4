package io.varve.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.DocumentedCommands;
import io.varve.gateway.pages.Browser;
import io.varve.gateway.pages.InEachBrowser;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.Programs;
import io.varve.testing.TypeScriptPackage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Alert;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.NoAlertPresentException;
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
    Path scripts = Checkout.file("cli/src/test/node");
    Files.copy(scripts.resolve("field-data.mjs"), example.resolve("field-data.mjs"));
    String probe =
        "<script>{" + Files.readString(scripts.resolve("field-probe.mjs")) + "}</script>";
    Path page = example.resolve("index.html");
    Files.writeString(page, Files.readString(page).replace("</title>", "</title>" + probe));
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

  @InEachBrowser
  void typedTextIsAppendedOnceAndNotLost(Browser.Engine engine) throws Exception {
    startServers();
    data("seed", "2", "2");
    try (Device ada = new Device(engine, directory.resolve("laptop"))) {
      ada.signIn("ada");
      ada.click("Site 1");
      ada.disablePauseTimer();
      saveWithoutPause(ada);
      typeDuringRemoteEdit(ada);
      moveAndDeleteWithDraft(ada);
      signOutWithDraft(ada);
    }
  }

  private static void saveWithoutPause(Device ada) {
    ada.typeNotes("Record 1.1", "blur" + Keys.TAB);
    awaitLoggedNotes("blur");
    ada.typeNotes("Record 1.2", "hide");
    ada.browser.run("document.dispatchEvent(new Event('visibilitychange'))");
    awaitLoggedNotes("blur,hide");
    ada.typeNotes("Record 1.2", " close");
    String asks = "return !dispatchEvent(new Event('beforeunload', { cancelable: true }))";
    assertThat(ada.browser.run(asks)).isEqualTo(true);
    ada.await(asks, "false"::equals);
    ada.typeNotes("Record 1.2", " unmount");
    ada.tap("//button[.='Site 2']");
    awaitLoggedNotes("blur,hide,hide close,hide close unmount");
  }

  private static void typeDuringRemoteEdit(Device ada) {
    ada.typeNotes("Record 2.1", "mine");
    data("edit", "2", "1", "theirs", "Unsafe");
    ada.seesRecords("Record 2.1|Unsafe|mine,Record 2.2|Good|");
    ada.typeNotes("Record 2.1", " too" + Keys.TAB);
    awaitLoggedNotes("theirs,mine too");
    data("edit", "2", "1", "later", "Good");
    ada.seesRecords("Record 2.1|Good|later,Record 2.2|Good|");
  }

  private static void moveAndDeleteWithDraft(Device ada) {
    ada.typeNotes("Record 2.1", " deleted");
    ada.tap("//button[.='Delete']");
    awaitLoggedNotes("later,later deleted,(tombstone)");
    ada.typeNotes("Record 2.2", "moved");
    ada.browser.run(
        "args[0].selectedIndex = 1; args[0].dispatchEvent(new Event('change', { bubbles: true }))",
        ada.find("//select[@aria-label='Move to']"));
    awaitLoggedNotes("(tombstone),moved,moved,(tombstone)");
    ada.click("Site 1");
    ada.click("Record 2.2", "Site 2");
    ada.click("Site 2");
    ada.seesRecords("Record 2.2|Good|moved");
  }

  private void signOutWithDraft(Device ada) {
    ada.browser.run("probe.skipTimersIn.push('click')"); // Signing out waits without a timeout.
    ada.typeNotes("Record 2.2", " back");
    ada.tap("//button[.='Sign out']");
    ada.sees(".welcome", "Sign in");
    awaitLoggedNotes("moved back");

    ada.signIn("ada");
    ada.click("Site 2");
    ada.seesRecords("Record 2.2|Good|moved back");
    stopServers();
    ada.disablePauseTimer();
    ada.typeNotes("Record 2.2", " offline");
    ada.tap("//button[.='Sign out']");
    ada.dialog().dismiss();
    ada.sees("[role=status]", "offline, 1 unsent");
    ada.restart();
    ada.click("Site 2");
    ada.seesRecords("Record 2.2|Good|moved back offline");
  }

  @InEachBrowser
  void twoThousandRecordsOpenScrollAndEditWithoutFailedRequest(Browser.Engine engine)
      throws Exception {
    startServers();
    data("seed", "20", "100");
    try (Device ada = new Device(engine, directory.resolve("laptop"))) {
      ada.signIn("ada");
      List<String> names = IntStream.rangeClosed(1, 20).mapToObj(site -> "Site " + site).toList();
      ada.sees("nav", String.join("", names));
      ada.sees("footer", "all projects: 2000");
      ada.checkRequests("first sync");

      for (int site = 1; site <= names.size(); site++) {
        ada.click("Site " + site);
        String last = "Record " + site + ".100";
        ada.browser.run("args[0].scrollIntoView()", ada.find("//input[@value='" + last + "']"));
        ada.await("return document.querySelectorAll('article').length", "100"::equals);
        ada.typeNotes(last, "seen " + site + Keys.TAB);
      }
      awaitLoggedNotes("seen 20");
      ada.checkRequests("20 projects opened and edited");

      for (int reload = 1; reload <= 5; reload++) {
        ada.browser.driver().navigate().refresh();
        Object millis = ada.browser.run("return probe.firstRender");
        ada.await(RECORDS, records -> records.endsWith("Record 1.100|Good|seen 1"));
        ada.checkRequests("reload, first render after " + millis + " ms");
      }
      ada.screenshot("large");
    }
  }

  private static String data(String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "node", example.resolve("field-data.mjs").toString(), "127.0.0.1:" + (PORT + 3)));
    command.addAll(List.of(arguments));
    return Programs.run(command).strip();
  }

  private static void awaitLoggedNotes(String last) {
    Eventually.value(() -> data("notes"), notes -> notes.endsWith(last));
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
    // The history syncs after the records, and no open view shows it. Its chunks' keys have this.
    bob.awaitStored("events0");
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
    bob.disablePauseTimer();
    bob.typeNotes("Railing", "loose bolts" + Keys.TAB);
    bob.awaitStored("loose bolts");
    bob.restart();
    bob.seesRecords("Pier 3|Needs repair|,Railing||loose bolts,Pump||");
    bob.sees("[role=status]", "offline, 2 unsent");
    bob.tap("//summary");
    bob.sees(".history", "title: Pier 3condition: Needs repair (unsent)");
    bob.sees("footer", "all projects: 1Pier 3 in Harbour bridge: Needs repair");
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
    bob.typeNotes("Pier 3", ", growing");
    bob.awaitStored("growing");
    bob.close();
    startServers();
    ada.browser.driver().navigate().refresh();
    ada.click("Harbour bridge");
    ada.click("Remove bob");
    ada.await("return document.querySelector('main').textContent", text -> !text.contains("bob"));

    bob.open();
    bob.sees("main", "No projects");
    bob.sees("aside", "Pier 3 in Harbour bridge, condition: \"Unsafe\" (no access to the project)");
    bob.sees("aside", "Pier 3 in Harbour bridge, notes:");
    bob.screenshot("withdrawn");
    bob.click("Discard");
    bob.await("return document.querySelectorAll('aside').length", "0"::equals);
    Eventually.value(bob::stored, text -> !text.matches(".*(Harbour bridge|Pier 3).*"));
  }

  private void handOver(Device tablet) throws IOException {
    stopServers();
    tablet.submit("New project", "Unsent");
    tablet.click("Sign out");
    tablet.dialog().accept();
    tablet.sees(".welcome", "Sign in");
    assertThat(tablet.stored()).doesNotContain("projects/", "\"bob\"");
    assertThat(tablet.browser.run("return localStorage.length")).isEqualTo(0L);

    startServers();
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

    /** Clicks without moving the focus, as a touch screen may. */
    void tap(String xpath) {
      browser.run("args[0].click()", find(xpath));
    }

    void disablePauseTimer() {
      browser.run("probe.skipTimersIn.push('input')");
    }

    Alert dialog() {
      Eventually.holds(
          "a dialog",
          () -> {
            try {
              browser.driver().switchTo().alert();
              return true;
            } catch (NoAlertPresentException e) {
              return false;
            }
          });
      return browser.driver().switchTo().alert();
    }

    /** Prints the requests since the last call, and checks that none failed. */
    void checkRequests(String step) {
      sees("[role=status]", "online");
      Map<?, ?> requests =
          (Map<?, ?>)
              browser.run("const { requests } = probe; probe.requests = {}; return requests");
      System.out.println("field example in " + engine + ", " + step + ": " + requests);
      assertThat(requests).isNotEmpty();
      assertThat((List<?>) browser.run("return probe.failures")).as(step).isEmpty();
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
