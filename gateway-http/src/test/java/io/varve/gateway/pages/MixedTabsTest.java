package io.varve.gateway.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.processes.Release;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.WindowType;

/** Tests a tab beside a frozen one, and beside one of the previous release. */
@Tag("system")
class MixedTabsTest {
  private static final String SOURCE = "canvas/t-mixed";

  /** Clients of one store act as tabs. The network can fail before or after a push. */
  private static final String SET_UP =
      """
      window.openTab = async (library, fails) => {
        let isDown = fails === 'before';
        const send = async (url, init) => {
          const response = isDown || (await fetch(url, init));
          isDown ||= fails === 'after' && url.includes('/push');
          return isDown ? Promise.reject(new Error('offline')) : response;
        };
        return library.openVarve({ fetch: send, whenRejected: 'discard' });
      };
      window.current = await import('/varve-local.js');
      window.source = args[0];
      window.unit = (...keys) => keys.map((key) => ({ source, type: 'T', key }));
      """;

  private final GatewaySite site;
  private final Browser browser;

  MixedTabsTest(@TempDir Path directory) {
    site = new GatewaySite(directory);
    browser = Browser.open(directory.resolve("profile"), Browser.Look.desktop());
    load();
  }

  @AfterEach
  void stop() {
    try (site) {
      browser.close();
    }
  }

  private void load() {
    browser.driver().get(site.uri() + "/openapi.json");
    browser.run(SET_UP, SOURCE);
  }

  private void loadRelease() throws IOException {
    Path jar =
        FileTrees.children(Release.previous().distribution().orElseThrow().resolve("lib")).stream()
            .filter(file -> file.getFileName().toString().startsWith("varve-gateway-http-"))
            .findFirst()
            .orElseThrow();
    try (FileSystem files = FileSystems.newFileSystem(jar)) {
      String library = Files.readString(files.getPath("io/varve/gateway/static/varve-local.js"));
      browser
          .driver()
          .executeScript(
              library.replaceAll("(?m)^export ", "") + "window.released = { openVarve };");
    }
  }

  private void await(String condition) {
    browser.await(() -> condition, () -> Boolean.TRUE.equals(browser.run("return " + condition)));
  }

  private void assertLog(String... keys) {
    assertThat(site.events(SOURCE)).extracting(Event::key).containsExactly(keys);
  }

  @ParameterizedTest
  @ValueSource(strings = {"released", "current"})
  void replicaViewsStayLiveAcrossMixedVersionTabs(String leader) throws IOException {
    loadRelease();
    browser.run(
        """
        const counter = { reduce: (count) => count + 1, initial: 0, cacheAs: 'count' };
        const open = (library) => library.openVarve({ keep: [{ prefix: 'canvas/', history: true }] });
        const first = window[args[0]];
        window.tabs = [await open(first), await open(first === current ? released : current)];
        window.views = tabs.map((tab) => [tab.source(source), tab.list('canvas/'), tab.source(source, counter)]);
        window.shows = (count) => ([one, list, counted]) =>
          one.state.size === count && list.state.get(source)?.size === count && counted.state === count
            && [...one.state.values()].every(({ version }) => version > 0);
        """,
        leader);
    await("tabs[0].status.leader && tabs.every(({ status }) => status.state === 'online')");
    browser.run("await tabs[0].append(unit('a', 'b')); await tabs[1].append(unit('c'));");
    await("views.every(shows(3)) && tabs[0].status.leader");

    browser.run("await tabs[0].close(); await tabs[1].append(unit('d'));");
    await("shows(4)(views[1])");
    assertLog("a", "b", "c", "d");
  }

  @Test
  void downgradedPageSendsUnsentAtomicBatches() throws IOException {
    loadRelease();
    browser.run(
        """
        const before = await openTab(current, 'before');
        for (const keys of ['a', 'bc', 'd']) await before.append(unit(...keys));
        await before.close();
        await (await openTab(released)).drained();
        """);

    assertLog("a", "b", "c", "d");
  }

  @Test
  void downgradedPageDeduplicatesBatchAfterLostResponse() throws IOException {
    loadRelease();
    browser.run("window.tab = await openTab(current, 'after'); await tab.append(unit('a', 'b'));");
    await("tab.status.error?.code === 'NETWORK'");

    browser.run("await tab.close(); await (await openTab(released)).drained();");
    assertLog("a", "b");
  }

  @Test
  void tabWithADialogDoesNotBlockTheNextUser() {
    browser.run(
        "await openTab(current); window.channel = new BroadcastChannel('test'); channel.onmessage = () => { channel.postMessage('shown'); alert('saved'); };");
    browser.driver().switchTo().newWindow(WindowType.TAB);
    load();
    browser.run(
        """
        const [tab, channel] = [await openTab(current), new BroadcastChannel('test')];
        channel.postMessage('show');
        await new Promise((shown) => (channel.onmessage = shown));
        await tab.signOut();
        const next = await openTab(current);
        await next.append(unit('next'));
        await next.drained();
        """);

    assertLog("next");
  }

  @Test
  void signOutKeepsWhatTheNextUserWritesWhileItWaitsForOtherTabs() {
    browser.run(
        """
        const tab = await openTab(current);
        const { locks } = navigator;
        const { clear } = IDBObjectStore.prototype;
        IDBObjectStore.prototype.clear = function () {
          locks.query = async () => {
            delete locks.query;
            IDBObjectStore.prototype.clear = clear;
            const next = await openTab(current, 'before');
            await next.append(unit('next'));
            await next.close();
            return { held: [] };
          };
          return clear.call(this);
        };
        await tab.signOut();
        await (await openTab(current)).drained();
        """);

    assertLog("next");
  }

  @ParameterizedTest
  @ValueSource(strings = {"idle", "reading", "committing"})
  void frozenTabNeitherBlocksASignOutNorWritesAsTheNextUser(String activity) {
    browser.run(
        """
        const store = current.indexedDbStore();
        const { transaction } = IDBDatabase.prototype;
        let latest;
        IDBDatabase.prototype.transaction = function (...given) {
          return (latest = transaction.apply(this, given));
        };
        // Added first, so that it runs before the library's listener.
        document.addEventListener('freeze', () => {
          if (args[0] !== 'idle') store.transaction('read', (tx) => tx.get('meta', 'buffer')).catch(() => {});
          if (args[0] === 'committing') latest.commit();
        });
        const tab = await current.openVarve({ store });
        document.addEventListener('freeze', () => tab.append(unit('late')).catch(({ code }) => (window.code = code)));
        """,
        activity);
    String frozen = browser.driver().getWindowHandle();
    browser.cdp("Page.setWebLifecycleState", Map.of("state", "frozen"));
    browser.driver().switchTo().newWindow(WindowType.TAB);
    load();
    browser.run(
        """
        await (await openTab(current)).signOut();
        const next = await openTab(current);
        await next.append(unit('next'));
        await next.drained();
        """);

    browser.driver().switchTo().window(frozen);
    browser.cdp("Page.setWebLifecycleState", Map.of("state", "active"));
    await("window.code === 'STORE_LOST'");
    assertLog("next");
  }
}
