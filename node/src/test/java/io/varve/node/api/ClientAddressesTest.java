package io.varve.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which advertised addresses get the domain suffix. */
class ClientAddressesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a-0.nodes:4520                 | a-0.nodes.shop.svc:4520
          7 a:1,2b.nodes:2               | 7 a.shop.svc:1,2b.nodes.shop.svc:2
          b.example:1,b.nodes.dr.svc:1   | b.example:1,b.nodes.dr.svc:1
          a.shop.svc:1,a.myshop.svc:1    | a.shop.svc:1,a.myshop.svc:1
          0 10.0.0.1:4520,[fd00::a:1]:45 | 0 10.0.0.1:4520,[fd00::a:1]:45
          ''                             | ''
          """)
  void domainIsAppendedOnlyToUnqualifiedLocalHostNames(String configured, String advertised) {
    for (String own : List.of("a-1.nodes", "a-1.nodes.shop.svc")) {
      assertThat(new ClientAddresses("shop.svc", own, Optional.empty()).advertised(configured))
          .isEqualTo(advertised);
    }
    assertThat(new ClientAddresses("", "a", Optional.empty()).advertised(configured))
        .isEqualTo(configured);
  }
}
