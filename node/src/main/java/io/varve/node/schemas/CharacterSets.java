package io.varve.node.schemas;

import com.google.common.base.Ascii;
import com.google.common.cache.CacheBuilder;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import com.ibm.icu.text.UnicodeSet;
import java.util.Map;
import java.util.Set;

/**
 * The named character sets of each dialect. ECMAScript's come from ICU, because the JDK's Unicode
 * version is old and may differ between nodes. Callers must not change the sets. Thread-safe.
 */
final class CharacterSets {

  static final UnicodeSet WORD = new UnicodeSet("[0-9A-Za-z_]").freeze();

  private static final UnicodeSet DIGIT = new UnicodeSet('0', '9').freeze();
  private static final UnicodeSet SPACE = new UnicodeSet("[\\t-\\r\\p{Z}\\x{FEFF}]").freeze();
  private static final UnicodeSet RE2_SPACE = UnicodeSet.fromAll("\t\n\f\r ").freeze();
  private static final UnicodeSet LINE_ENDS = new UnicodeSet("[\\n\\r\\x{2028}\\x{2029}]").freeze();
  private static final UnicodeSet RE2_LINE_ENDS = UnicodeSet.fromAll("\n").freeze();

  private static final Set<String> PROPERTIES_WITH_VALUES =
      Set.of("General_Category", "gc", "Script", "sc", "Script_Extensions", "scx");

  private record Property(String name, SchemaDialect dialect, boolean ignoreCase) {}

  private static final Map<Property, UnicodeSet> PROPERTIES =
      CacheBuilder.newBuilder().maximumSize(1_024).<Property, UnicodeSet>build().asMap();

  private CharacterSets() {}

  static UnicodeSet not(UnicodeSet set) {
    return new UnicodeSet(set).complement();
  }

  /** Returns {@code (?i)[low-high]}. */
  static UnicodeSet foldedRange(int low, int high, SchemaDialect dialect) {
    UnicodeSet folded = foldIf(true, new UnicodeSet(low, high));
    if (dialect != SchemaDialect.RE2) {
      return folded;
    }
    // RE2/J 1.8 loops for ever on these, unless the range is so wide that it skips case folding.
    if (low <= 0x1C88 && high >= 0x1C80 && (low > 'A' || high < 0x1044F)) {
      throw new IllegalArgumentException("(?i) for U+1C80 to U+1C88");
    }
    String range = String.format("(?i)[\\x{%x}-\\x{%x}]", low, high);
    return new UnicodeSet(low, high).addAll(probeRe2(range, folded.remove(low, high)));
  }

  private static UnicodeSet foldIf(boolean ignoreCase, UnicodeSet set) {
    return ignoreCase ? new UnicodeSet(set).closeOver(UnicodeSet.SIMPLE_CASE_INSENSITIVE) : set;
  }

  static UnicodeSet lineEnds(SchemaDialect dialect) {
    return dialect == SchemaDialect.RE2 ? RE2_LINE_ENDS : LINE_ENDS;
  }

  /** Returns {@code \d}, {@code \w} or {@code \s}. */
  static UnicodeSet shorthand(char letter, SchemaDialect dialect, boolean ignoreCase) {
    return switch (letter) {
      case 'd' -> DIGIT;
      case 'w' -> foldIf(ignoreCase, WORD);
      default -> dialect == SchemaDialect.RE2 ? RE2_SPACE : SPACE;
    };
  }

  /** Returns {@code [:name:]}. */
  static UnicodeSet posix(String name, boolean ignoreCase) {
    try {
      return foldIf(ignoreCase, probeRe2("[[:" + name + ":]]", new UnicodeSet(0, Ascii.MAX)));
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException("the unknown class [:" + name + ":]", e);
    }
  }

  /** Returns {@code \p{name}}. */
  static UnicodeSet property(String name, SchemaDialect dialect, boolean ignoreCase) {
    try {
      return name.equals("Any")
          ? UnicodeSet.ALL_CODE_POINTS
          : PROPERTIES.computeIfAbsent(
              new Property(name, dialect, ignoreCase), CharacterSets::load);
    } catch (IllegalArgumentException | PatternSyntaxException e) {
      throw new IllegalArgumentException("the unknown Unicode property " + name, e);
    }
  }

  private static UnicodeSet load(Property property) {
    String escape = "\\p{" + property.name() + "}";
    if (property.dialect() == SchemaDialect.RE2) {
      return probeRe2(
          (property.ignoreCase() ? "(?i)" : "") + escape, new UnicodeSet("\\p{Assigned}"));
    }
    int equals = property.name().indexOf('=');
    if (equals >= 0 && !PROPERTIES_WITH_VALUES.contains(property.name().substring(0, equals))) {
      throw new IllegalArgumentException("not in ECMAScript");
    }
    return foldIf(property.ignoreCase(), new UnicodeSet(escape)).freeze();
  }

  /** RE2/J's tables, which are of Unicode 6, can only be read by matching. */
  private static UnicodeSet probeRe2(String source, UnicodeSet candidates) {
    Pattern pattern = Pattern.compile(source);
    UnicodeSet set = new UnicodeSet();
    for (String candidate : candidates) {
      if (pattern.matches(candidate)) {
        set.add(candidate.codePointAt(0));
      }
    }
    return set.freeze();
  }
}
