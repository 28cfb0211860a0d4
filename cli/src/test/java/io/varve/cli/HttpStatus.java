package io.varve.cli;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;

/** Fetches the status of a GET request, for tests that poll a server. */
public final class HttpStatus {
  private HttpStatus() {}

  /** Returns the status code, or 0 if the request fails. */
  public static int of(String url) {
    try {
      HttpURLConnection connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
      return connection.getResponseCode();
    } catch (IOException e) {
      return 0;
    }
  }
}
