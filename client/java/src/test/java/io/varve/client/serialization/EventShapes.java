package io.varve.client.serialization;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.JsonView;
import io.varve.client.commands.EventSourceId;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Currency;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Values and classes of many shapes, for {@link StoredJsonTest}. */
// Jackson uses the members by reflection, and applications have such types.
@SuppressWarnings({"unused", "JavaUtilDate", "ArrayRecordComponent"})
final class EventShapes {
  private static final String EMOJI = "é/\"\u0001😀";
  private static final UUID ID = UUID.fromString("123e4567-e89b-12d3-a456-426614174000");
  private static final ZonedDateTime TIME =
      ZonedDateTime.parse("2026-03-01T10:15:30.120+01:00[Europe/Berlin]");

  private EventShapes() {}

  /** Each is also written and read as a map's key. */
  static List<Object> scalars() {
    return List.of(
        EMOJI,
        'x',
        true,
        (byte) -1,
        (short) 7,
        7,
        Long.MIN_VALUE,
        0.1f,
        1e10f,
        0.1,
        2e23,
        1e-7,
        -0.0,
        Double.MIN_VALUE,
        Double.NaN,
        new BigDecimal("1.500"),
        new BigDecimal("1E+3"),
        new BigDecimal("0.00000001"),
        BigInteger.TEN.pow(30),
        ID,
        Colour.RED,
        Colour.GREEN,
        Colour.BLUE,
        Coded.ONE,
        TIME,
        TIME.withZoneSameInstant(ZoneOffset.UTC),
        TIME.withZoneSameInstant(ZoneId.of("UTC")),
        TIME.toOffsetDateTime(),
        TIME.toOffsetDateTime().toOffsetTime(),
        TIME.toInstant(),
        Instant.EPOCH,
        Instant.MAX,
        TIME.toLocalDateTime(),
        LocalDateTime.of(2026, 3, 1, 0, 0),
        TIME.toLocalDate(),
        LocalDate.of(12_026, 1, 1),
        TIME.toLocalTime(),
        LocalTime.NOON,
        OffsetTime.of(LocalTime.NOON, ZoneOffset.UTC),
        Duration.ofMillis(-90_001),
        Period.of(1, 2, 3),
        Year.of(2026),
        YearMonth.of(2026, 3),
        MonthDay.of(3, 1),
        Month.MARCH,
        DayOfWeek.MONDAY,
        TIME.getOffset(),
        Date.from(TIME.toInstant()),
        GregorianCalendar.from(TIME),
        java.sql.Timestamp.from(TIME.toInstant()),
        Locale.US,
        Locale.forLanguageTag("zh-Hant-TW"),
        Locale.ROOT,
        Currency.getInstance("EUR"),
        URI.create("https://example.com/a?b=c"),
        StandardCharsets.UTF_8,
        Pattern.compile("a+"),
        EventSourceId.of("order/1"),
        new OrderId("order/2"),
        new Wrapped("w"),
        new PrivateWrapper("p"));
  }

  static List<Object> objects() {
    return List.of(
        new Empty(),
        new Ordered("z", 1, true),
        new Single("s"),
        new Absent(
            null,
            Optional.empty(),
            OptionalInt.empty(),
            OptionalLong.empty(),
            OptionalDouble.empty()),
        new Absent(
            "t", Optional.of("o"), OptionalInt.of(1), OptionalLong.of(2), OptionalDouble.of(0.5)),
        new Containers(
            Arrays.asList("a", null),
            List.of(Optional.empty(), Optional.of(1)),
            new TreeMap<>(Map.of("b", Optional.empty(), "a", Optional.of(1))),
            Set.of(Colour.BLUE),
            Map.entry("k", 1)),
        new Primitives(
            new byte[] {0, -1, 62, 63},
            new int[] {1},
            new double[] {1, 0.1},
            new char[] {'a', 'b'}),
        new Untyped(List.of(1, 10_000_000_000L, 0.50, new BigDecimal("1.50"), Map.of("a", true))),
        new OddComponents("a", "b", "c", true, "d"),
        new Bean(),
        new PublicFields(),
        new FinalFields(),
        new OddAccessors(),
        new AllGetters(),
        new Created("b", 1),
        new Derived(),
        new OnlyConstructor("a", "b"),
        new Annotated("a", "b", "c", "d"),
        new Included("", List.of(), 0, 0, null),
        new Flat(new Ordered("z", 1, true), "o"),
        new Open(),
        new Formatted(TIME.toLocalDate(), TIME.toInstant(), Colour.BLUE, 7, Month.MARCH),
        new Drawing(
            new Circle(1),
            List.of(new Circle(2), new Dot()),
            Optional.of(new Dot()),
            Map.of("k", new Circle(3))),
        new Numbered(
            Month.MARCH, Year.of(2026), Year.of(2026), new java.sql.Date(0), TIME.toInstant()),
        new Nested(
            Month.MAY,
            Year.of(1),
            Locale.UK,
            List.of(Month.JUNE),
            Optional.of(Year.of(2)),
            java.sql.Date.valueOf("2026-03-01"),
            TimeZone.getTimeZone("Europe/Berlin")),
        new Circle(1),
        new Pets(new Cat("c"), new Cat("d")),
        new External("cat", new Cat("e")),
        new Generic<>(new Single("g")));
  }

  enum Colour {
    RED,
    @JsonProperty("green")
    GREEN,
    BLUE {};

    @Override
    public String toString() {
      return "colour " + name();
    }
  }

  enum Coded {
    ONE;

    @JsonValue
    String code() {
      return "1";
    }
  }

  record OrderId(String value) implements EventSourceId {}

  record Wrapped(@JsonValue String text) {}

  static final class PrivateWrapper {
    @JsonValue private final String text;

    private PrivateWrapper(String text) {
      this.text = text;
    }
  }

  record Empty() {}

  record Ordered(String zebra, int apple, boolean mango) {}

  record Single(String value) {}

  record Absent(
      @Nullable String text,
      Optional<String> any,
      OptionalInt small,
      OptionalLong large,
      OptionalDouble real) {}

  record Containers(
      List<@Nullable String> list,
      List<Optional<Integer>> optionals,
      Map<String, Optional<Integer>> map,
      Set<Colour> set,
      Map.Entry<String, Integer> entry) {}

  record Primitives(byte[] bytes, int[] ints, double[] doubles, char[] chars) {}

  record Untyped(Object value) {}

  record OddComponents(String URL, String xAxis, String getName, boolean isOpen, String a_b) {
    public String getComputed() {
      return "computed";
    }

    @JsonProperty
    public String getVATRate() {
      return "rate";
    }
  }

  static class Bean {
    private String zebra = "z";
    private int apple = 1;
    private final List<String> items = new ArrayList<>(List.of("i"));
    private transient String cached = "c";
    private Optional<String> maybe = Optional.empty();
    private @Nullable Void nothing;

    public String getZebra() {
      return "getter " + zebra;
    }

    public void setZebra(String zebra) {
      this.zebra = zebra + "!";
    }

    public List<String> getItems() {
      return items;
    }

    public String getComputed() {
      return "computed";
    }
  }

  static final class Derived extends Bean {
    String added = "a";
  }

  static final class PublicFields {
    public String zebra = "z";
    public long apple = 1;
  }

  static final class FinalFields {
    private final String zebra;
    public final int apple;

    private FinalFields() {
      zebra = "z";
      apple = 1;
    }
  }

  @JsonPropertyOrder(alphabetic = true) // Reflection lists methods in any order.
  static final class OddAccessors {
    private String url = "u";
    private String xAxis = "x";
    private String ISBN = "i";
    private boolean isOpen = true;
    private String _hidden = "h";

    @JsonProperty
    public String getURL() {
      return url;
    }

    public void setURL(String url) {
      this.url = url + "!";
    }

    @JsonProperty
    public String getxAxis() {
      return xAxis;
    }

    @JsonProperty
    public String getISBN() {
      return ISBN;
    }

    @JsonProperty
    public boolean isOpen() {
      return isOpen;
    }

    @JsonProperty
    public String get_hidden() {
      return _hidden;
    }
  }

  @JsonAutoDetect(getterVisibility = JsonAutoDetect.Visibility.PUBLIC_ONLY)
  @JsonPropertyOrder(alphabetic = true)
  static final class AllGetters {
    public String getHTTPCode() {
      return "h";
    }

    public String getaway() {
      return "a";
    }

    public String get2ndLine() {
      return "2";
    }
  }

  static final class Created {
    final String first = "f";
    final int apple;
    final String banana;

    @JsonCreator
    Created(@JsonProperty("banana") String banana, @JsonProperty("apple") int apple) {
      this.banana = banana;
      this.apple = apple;
    }
  }

  static final class OnlyConstructor {
    final String one;
    final String two;

    public OnlyConstructor(String one, String two) {
      this.one = one;
      this.two = two;
    }
  }

  @JsonPropertyOrder("viewed")
  record Annotated(
      @JsonProperty("new_name") String renamed,
      @JsonAlias("old") String aliased,
      @JsonIgnore String ignored,
      @JsonView(Empty.class) String viewed) {}

  record Included(
      @JsonInclude(JsonInclude.Include.NON_EMPTY) String text,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> list,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) Integer boxed,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) int number,
      @JsonInclude(JsonInclude.Include.ALWAYS) @Nullable String always) {}

  record Flat(@JsonUnwrapped(prefix = "in_") Ordered inner, String outer) {}

  static final class Open {
    String known = "k";
    @JsonAnyGetter @JsonAnySetter final Map<String, Object> others = new TreeMap<>(Map.of("a", 1));
  }

  record Formatted(
      @JsonFormat(pattern = "dd.MM.uuuu") LocalDate day,
      @JsonFormat(pattern = "uuuu-MM-dd HH:mm", timezone = "UTC") Instant minute,
      @JsonFormat(shape = JsonFormat.Shape.STRING) Colour colour,
      @JsonFormat(shape = JsonFormat.Shape.STRING) long number,
      @JsonFormat(shape = JsonFormat.Shape.STRING) Month month) {}

  record Numbered(
      @JsonFormat(shape = JsonFormat.Shape.NUMBER) Month month,
      @JsonFormat(shape = JsonFormat.Shape.NUMBER) Year year,
      @JsonFormat(pattern = "uu") Year brief,
      @JsonFormat(pattern = "dd.MM.yyyy") java.sql.Date day,
      @JsonFormat(shape = JsonFormat.Shape.NUMBER) Instant time) {}

  record Nested(
      Month month,
      Year year,
      Locale locale,
      List<Month> months,
      Optional<Year> maybe,
      java.sql.Date day,
      TimeZone zone) {}

  sealed interface Shape {}

  @TypeName("circle")
  record Circle(int radius) implements Shape {}

  @TypeName("dot")
  record Dot() implements Shape {}

  record Drawing(Shape one, List<Shape> many, Optional<Shape> maybe, Map<String, Shape> byName) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes(@JsonSubTypes.Type(value = Cat.class, name = "cat"))
  interface Pet {}

  record Cat(String name) implements Pet {}

  record Pets(
      Pet inline,
      @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_OBJECT)
          Pet wrapped) {}

  record External(
      String type,
      @JsonTypeInfo(
              use = JsonTypeInfo.Id.NAME,
              include = JsonTypeInfo.As.EXTERNAL_PROPERTY,
              property = "type")
          Pet pet) {}

  record Generic<T>(T value) {}
}
