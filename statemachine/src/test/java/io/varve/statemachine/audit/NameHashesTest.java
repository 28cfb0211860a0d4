package io.varve.statemachine.audit;

import static io.varve.statemachine.audit.NameHashes.PAGE_SIZE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class NameHashesTest {
  @Test
  void scansOncePerPage() {
    AtomicInteger scans = new AtomicInteger();
    NameHashes hashes =
        new NameHashes(sink -> {
          scans.incrementAndGet();
          LongStream.of(PAGE_SIZE + 2, 1, -1, PAGE_SIZE, PAGE_SIZE - 1)
              .forEach(number -> sink.accept(number, -number));
        });

    assertThat(
            LongStream.of(
                    -1,
                    1,
                    2,
                    PAGE_SIZE - 1,
                    PAGE_SIZE,
                    PAGE_SIZE + 1,
                    PAGE_SIZE + 2,
                    Long.MAX_VALUE)
                .map(number -> -hashes.of(number))
                .toArray())
        .containsExactly(0, 1, 0, PAGE_SIZE - 1, PAGE_SIZE, 0, PAGE_SIZE + 2, 0);
    assertThat(scans).hasValue(2);
  }
}
