package io.varve.cli.servers;

import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;

/** Repeats {@link ReleasedFeaturesTest} for each older release. */
@Tag("system")
class ReleasedOlderFeaturesTest extends ReleasedFeaturesTest {
  static Stream<Arguments> nodes() {
    return ReleasedNode.olderSets().flatMap(ReleasedNode::inEachForm);
  }
}
