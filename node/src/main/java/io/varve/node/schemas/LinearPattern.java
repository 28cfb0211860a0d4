package io.varve.node.schemas;

import com.networknt.schema.regex.RegularExpression;
import io.varve.node.schemas.PatternProgram.State;
import java.util.ArrayList;
import java.util.List;

/**
 * A schema's regular expression, matched by simulating its NFA: in linear time, plus one such run
 * for each look-ahead that is reached. RE2/J's matcher cannot count its work, has no look-ahead,
 * and recurses as deep as a pattern is long. Thread-safe.
 */
final class LinearPattern implements RegularExpression {

  private static final int MAX_CHARACTERS = 1_000;
  private static final int STATES_PER_STEP = 4;

  private final State start;
  private final int size;

  /**
   * Compiles a pattern.
   *
   * @throws IllegalArgumentException if it is invalid, is too large, or needs backtracking
   */
  LinearPattern(String source, SchemaDialect dialect) {
    if (source.length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "has a pattern of " + source.length() + " characters; the limit is " + MAX_CHARACTERS);
    }
    PatternProgram program = new PatternProgram();
    try {
      this.start = program.compile(PatternParser.parse(source, dialect, program));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("has a pattern with " + e.getMessage() + ": " + source, e);
    }
    this.size = program.size();
  }

  /** The number of states. */
  int size() {
    return size;
  }

  /** Does not throw at the limit: the validator would log that as an error of its own. */
  @Override
  public boolean matches(String text) {
    Search search = new Search(text);
    return search.steps.afford(search.listed.length / Long.BYTES)
        && search.run(start, 0, PatternProgram.TEXT_START.equals(start.assertion));
  }

  /** The state of matching one text. */
  private final class Search implements PatternProgram.Input {
    private final String text;
    private final Steps steps = Steps.current();

    /**
     * A bit for each state that is active. Look-aheads share it, since their states are disjoint.
     */
    private final long[] listed = new long[size / Long.SIZE + 1];

    Search(String text) {
      this.text = text;
    }

    @Override
    public int charAt(int index) {
      return index < 0 || index >= text.length() ? -1 : text.charAt(index);
    }

    @Override
    public boolean matchesAt(State first, int index) {
      return run(first, index, true);
    }

    boolean run(State first, int from, boolean anchored) {
      List<State> active = new ArrayList<>();
      List<State> pending = new ArrayList<>();
      pending.add(first);
      int at = from;
      for (int cost = Steps.KEYWORD; steps.afford(cost) && !pending.isEmpty(); active.clear()) {
        boolean matched = activate(pending, active, at);
        cost = 1 + active.size() / STATES_PER_STEP;
        if (matched || at == text.length()) {
          return steps.afford(cost) && matched;
        }
        int character = text.codePointAt(at);
        at += Character.charCount(character);
        for (State state : active) {
          if (state.characters != null && state.characters.contains(character)) {
            pending.add(state.next);
          }
        }
        if (!anchored) {
          pending.add(first);
        }
      }
      return false;
    }

    /** Drains {@code pending} into its epsilon closure. Returns whether that has a final state. */
    private boolean activate(List<State> pending, List<State> active, int at) {
      boolean matched = false;
      while (!pending.isEmpty()) {
        State state = pending.remove(pending.size() - 1);
        if ((listed[state.id / Long.SIZE] & (1L << state.id)) != 0) {
          continue;
        }
        listed[state.id / Long.SIZE] |= 1L << state.id;
        active.add(state);
        if (state.alternative != null) {
          pending.add(state.alternative);
          pending.add(state.next);
        } else if (state.assertion == null) {
          matched |= state.characters == null;
        } else if (state.assertion.holds(this, at)) {
          pending.add(state.next);
        }
      }
      for (State state : active) {
        listed[state.id / Long.SIZE] &= ~(1L << state.id);
      }
      return matched;
    }
  }
}
