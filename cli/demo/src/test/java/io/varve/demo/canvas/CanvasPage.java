package io.varve.demo.canvas;

import io.varve.gateway.pages.Browser;
import java.net.URI;
import java.util.List;
import org.openqa.selenium.By;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;

/** Page object for the canvas in one tab. */
final class CanvasPage {
  private final Browser browser;

  /** The number of cell edits since the page was loaded. */
  private int painted;

  private CanvasPage(Browser browser) {
    this.browser = browser;
  }

  /** Opens the canvas in the current tab. */
  static CanvasPage open(Browser browser, URI site, String canvas) {
    browser.driver().get(site + "/canvas/#" + canvas);
    return new CanvasPage(browser).ready();
  }

  /** Opens the canvas in a new tab. */
  static CanvasPage openTab(Browser browser, URI site, String canvas, Browser.Look look) {
    browser.driver().switchTo().newWindow(WindowType.TAB);
    browser.look(look);
    return open(browser, site, canvas);
  }

  CanvasPage reload() {
    browser.driver().navigate().refresh();
    painted = 0;
    return ready();
  }

  private CanvasPage ready() {
    browser.awaitData("ready", "true");
    return this;
  }

  /** Waits until the page can be opened without a network. */
  CanvasPage awaitOfflineCache() {
    browser.awaitData("offline-shell", "ready");
    return this;
  }

  void paint(int x, int y, String colour) {
    put(x, y, colour);
  }

  void erase(int x, int y) {
    put(x, y, "");
  }

  private void put(int x, int y, String colour) {
    Object changed =
        browser.run(
            "return (await import('/canvas/canvas.js')).paint(args[0], args[1], args[2] || null)",
            x,
            y,
            colour);
    painted += Boolean.TRUE.equals(changed) ? 1 : 0;
  }

  /** Returns a cell's colour, or an empty string if it is unpainted. */
  String colour(int x, int y) {
    Object colour =
        browser.run(
            "return (await import('/canvas/canvas.js')).colorAt(args[0], args[1]) ?? ''", x, y);
    return String.valueOf(colour);
  }

  /** Returns a cell's sync state: {@code unsaved}, {@code pending} or {@code landed}. */
  String syncState(int x, int y) {
    return String.valueOf(
        browser.run(
            "return (await import('/canvas/canvas.js')).standingAt(args[0], args[1])", x, y));
  }

  /** Returns a pixel's colour. In cell units, 2.5 is the third cell's centre and 3 its far edge. */
  String pixel(double x, double y) {
    return String.valueOf(
        browser.run(
            "const { centreOf } = await import('/canvas/canvas.js');"
                + " const first = centreOf(0, 0); const cell = centreOf(1, 1).x - first.x;"
                + " const board = document.getElementById('board');"
                + " const box = board.getBoundingClientRect(); const scale = board.width / box.width;"
                + " const at = (from, edge, n) => Math.round((from - edge + (n - 0.5) * cell) * scale);"
                + " const pixel = board.getContext('2d')"
                + ".getImageData(at(first.x, box.left, args[0]), at(first.y, box.top, args[1]), 1, 1);"
                + " return '#' + [...pixel.data].slice(0, 3)"
                + ".map((part) => part.toString(16).padStart(2, '0')).join('')",
            x,
            y));
  }

  void awaitPixel(double x, double y, String colour) {
    browser.await(
        () -> "the pixel at " + x + "," + y + " to be " + colour + ", not " + pixel(x, y),
        () -> pixel(x, y).equals(colour));
  }

  /** Serializes all painted cells, for comparing pages. */
  String picture() {
    return String.valueOf(
        browser.run("return JSON.stringify((await import('/canvas/canvas.js')).snapshot())"));
  }

  /** Returns the window coordinates of a cell's centre. */
  List<?> centre(int x, int y) {
    return (List<?>)
        browser.run(
            "const c = (await import('/canvas/canvas.js')).centreOf(args[0], args[1]);"
                + " return [Math.round(c.x), Math.round(c.y)]",
            x,
            y);
  }

  void awaitColour(int x, int y, String colour) {
    browser.await(
        () -> x + "," + y + " to be " + colour + " but it is " + colour(x, y),
        () -> colour(x, y).equals(colour));
  }

  void awaitPicture(String picture) {
    browser.await(
        () -> "the picture " + picture + " but it is " + picture(),
        () -> picture().equals(picture));
  }

  /** Waits until all edits are saved and none is pending. */
  void awaitSent() {
    browser.await(
        () -> painted + " to be saved, not " + browser.data("saved"), () -> saved() >= painted);
    browser.awaitData("pending", "0");
    browser.awaitData("state", "online");
  }

  private int saved() {
    String saved = browser.data("saved");
    return saved.isEmpty() ? 0 : Integer.parseInt(saved);
  }

  void awaitSyncState(int x, int y, String syncState) {
    browser.await(
        () -> x + "," + y + " to be " + syncState + ", not " + syncState(x, y),
        () -> syncState(x, y).equals(syncState));
  }

  void awaitState(String state) {
    browser.awaitData("state", state);
  }

  void awaitPending(int count) {
    browser.awaitData("pending", String.valueOf(count));
  }

  void awaitSaved(int count) {
    browser.awaitData("saved", String.valueOf(count));
  }

  WebElement element(String id) {
    return browser.driver().findElement(By.id(id));
  }

  /** Starts recording screen reader announcements. */
  void recordAnnouncements() {
    browser
        .driver()
        .executeScript(
            "window.heard = []; new MutationObserver(() =>"
                + " heard.push(document.getElementById('say').textContent))"
                + ".observe(document.getElementById('say'),"
                + " { childList: true, characterData: true, subtree: true });");
  }

  /** Waits for a screen reader announcement with this prefix. */
  void awaitAnnouncement(String beginning) {
    browser.await(
        () -> "'" + beginning + "' to be said, among " + browser.run("return heard"),
        () ->
            Boolean.TRUE.equals(
                browser.run("return heard.some((text) => text.startsWith(args[0]))", beginning)));
  }

  String text(String id) {
    return element(id).getText();
  }
}
