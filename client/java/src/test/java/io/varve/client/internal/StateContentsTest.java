package io.varve.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StateContentsTest {
  @SuppressWarnings("UnusedVariable") // read by reflection
  static final class Post {
    int hash;
    int cachedHashCode;
    int hashtags;
  }

  record Line(int cents) {}

  private static Optional<String> changeBy(Object state, Runnable change) {
    StateContents before = new StateContents(state);
    change.run();
    return before.change().map(StateContents.Change::name);
  }

  @Test
  void cachedHashCodeIsNoChangeButSimilarNameIs() {
    Post post = new Post();

    assertThat(changeBy(post, () -> post.hash++)).isEmpty();
    assertThat(changeBy(post, () -> post.cachedHashCode++)).isEmpty();
    assertThat(changeBy(post, () -> post.hashtags++)).contains("Post.hashtags");
  }

  @Test
  void viewThatCreatesItsElementsIsNoChange() {
    List<Line> view =
        new AbstractList<>() {
          @Override
          public Line get(int index) {
            return new Line(index);
          }

          @Override
          public int size() {
            return 2;
          }
        };

    assertThat(changeBy(view, () -> {})).isEmpty();
  }
}
