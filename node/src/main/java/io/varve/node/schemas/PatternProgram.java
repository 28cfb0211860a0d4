package io.varve.node.schemas;

import com.google.common.collect.Lists;
import com.ibm.icu.text.UnicodeSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds one pattern's NFA by Thompson's construction, from its end to its start. */
final class PatternProgram {

  static final int UNBOUNDED = -1;
  static final Assertion TEXT_START = (input, at) -> at == 0;

  private static final int MAX_STATES = 100_000;

  /** Consumes a character, branches, or asserts. A state that does none of these is final. */
  static final class State {
    final int id;
    State next = this;
    @Nullable UnicodeSet characters;
    @Nullable State alternative;
    @Nullable Assertion assertion;

    State(int id) {
      this.id = id;
    }
  }

  /** The text that is being matched. */
  interface Input {
    /** Returns -1 outside the text. */
    int charAt(int index);

    boolean matchesAt(State first, int index);
  }

  /** A condition on a position in the text. */
  interface Assertion {
    boolean holds(Input input, int at);
  }

  /** A parsed part of a pattern. */
  interface Term {
    /** Creates states that match this term and continue at {@code next}. Returns the first. */
    State before(State next);
  }

  private int size;

  int size() {
    return size;
  }

  /** Returns the first state of an NFA that matches a term. */
  State compile(Term term) {
    return term.before(state());
  }

  Term characters(UnicodeSet characters) {
    return next -> {
      State state = state();
      state.characters = characters;
      state.next = next;
      return state;
    };
  }

  Term assertion(Assertion assertion) {
    return next -> {
      State state = state();
      state.assertion = assertion;
      state.next = next;
      return state;
    };
  }

  Term lookAhead(Term term, boolean expected) {
    State first = compile(term);
    return assertion((input, at) -> input.matchesAt(first, at) == expected);
  }

  Term either(Term left, Term right) {
    return next -> branch(left.before(next), right.before(next));
  }

  Term sequence(List<Term> terms) {
    return next -> {
      State first = next;
      for (Term term : Lists.reverse(terms)) {
        first = term.before(first);
      }
      return first;
    };
  }

  Term repeat(Term term, int min, int max) {
    return next -> {
      State first = next;
      int required = min;
      if (max == UNBOUNDED) {
        State loop = branch(next, next);
        loop.next = term.before(loop);
        first = min == 0 ? loop : loop.next;
        required--;
      }
      for (int i = min; i < max; i++) {
        first = branch(term.before(first), next);
      }
      // An empty term adds no states, so their limit would not end this loop.
      for (int before = -1; required > 0 && size > before; required--) {
        before = size;
        first = term.before(first);
      }
      return first;
    };
  }

  private State branch(State next, State alternative) {
    State state = state();
    state.next = next;
    state.alternative = alternative;
    return state;
  }

  private State state() {
    if (size == MAX_STATES) {
      throw new IllegalArgumentException(
          "repetitions that come to more than " + MAX_STATES + " states");
    }
    return new State(size++);
  }
}
