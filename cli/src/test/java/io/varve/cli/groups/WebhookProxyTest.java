package io.varve.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WebhookProxyTest {
  private static final URI ENDPOINT = URI.create("https://hooks.example.com/in");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''                     | true
          ample.com,hooks        | true
          example.com:8443       | true
          *                      | false
          localhost, EXAMPLE.com | false
          .example.com           | false
          *.example.com          | false
          hooks.example.com:443  | false
          """)
  void noProxyMatchesHostsAndDomains(String noProxy, boolean proxied) {
    assertThat(
            WebhookProxy.of(ENDPOINT, Map.of("https_proxy", "127.0.0.1:3128", "NO_PROXY", noProxy))
                .isPresent())
        .isEqualTo(proxied);
  }

  @Test
  void proxyPasswordIsUsedButOmittedFromErrors() {
    assertThat(WebhookProxy.of(ENDPOINT, Map.of("HTTP_PROXY", "127.0.0.1:3128"))).isEmpty();
    assertThat(
            WebhookProxy.of(ENDPOINT, Map.of("HTTPS_PROXY", "http://a:b%40@127.0.0.1"))
                .flatMap(WebhookProxy::authorization))
        .contains("Basic YTpiQA==");
    assertThatThrownBy(
            () -> WebhookProxy.of(ENDPOINT, Map.of("HTTPS_PROXY", "socks5://a:secret@127.0.0.1")))
        .hasMessage("HTTPS_PROXY must be http://[USER:PASSWORD@]HOST[:PORT]");
  }
}
