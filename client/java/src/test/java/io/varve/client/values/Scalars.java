package io.varve.client.values;

import io.varve.client.values.Sample.Code;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;

/** Makes random values of the types that have no parts. */
final class Scalars {
  private static final List<String> TEXTS =
      List.of("", "12", "null", "1970-01-01T00:00:00Z", "é\\n\\\"𝄞", "1234567890123456789");

  private final Random random;

  Scalars(Random random) {
    this.random = random;
  }

  /** Returns a source of values of one type. */
  Supplier<Sample> anyType() {
    return pick(
        List.of(
            this::text,
            this::bool,
            this::smallInteger,
            this::longInteger,
            this::hugeInteger,
            this::fraction,
            this::decimal,
            this::time,
            this::date,
            this::uuid,
            this::size));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static String quoted(Object value) {
    return '"' + value.toString() + '"';
  }

  Sample text() {
    String text = quoted(pick(TEXTS));
    return new Sample(Code.of("String", text), Code.of("z.string()", text), Code.of("str", text));
  }

  private Sample bool() {
    boolean value = random.nextBoolean();
    return new Sample(
        Code.of("Boolean", String.valueOf(value)),
        Code.of("z.boolean()", String.valueOf(value)),
        Code.of("bool", value ? "True" : "False"));
  }

  Sample smallInteger() {
    String value = String.valueOf(random.nextInt() >> random.nextInt(32));
    return new Sample(Code.of("Integer", value), Code.of("z.int()", value), Code.of("int", value));
  }

  private Sample longInteger() {
    long value = random.nextLong() >> random.nextInt(16);
    return integer(Code.of("Long", value + "L"), value);
  }

  private Sample hugeInteger() {
    BigInteger value = signed(new BigInteger(random.nextInt(128), random));
    return integer(Code.of("BigInteger", "new BigInteger(" + quoted(value) + ")"), value);
  }

  private static Sample integer(Code java, Number value) {
    return new Sample(java, Code.of("bigInteger()", value + "n"), Code.of("int", value.toString()));
  }

  private BigInteger signed(BigInteger value) {
    return random.nextBoolean() ? value : value.negate();
  }

  private Sample fraction() {
    double scale = Math.pow(10, pick(List.of(-300, -7, 0, 3, 15, 17, 22, 300)));
    String value =
        String.valueOf(random.nextInt(4) == 0 ? random.nextInt(9) : random.nextDouble() * scale);
    return new Sample(
        Code.of("Double", value), Code.of("z.number()", value), Code.of("float", value));
  }

  private Sample decimal() {
    BigInteger digits =
        signed(new BigInteger(pick(List.of(4, 20, 54, 57, 100)), random))
            .multiply(BigInteger.TEN.pow(random.nextInt(3)));
    String value = quoted(new BigDecimal(digits, random.nextInt(20)).toPlainString());
    return new Sample(
        Code.of("BigDecimal", "new BigDecimal(" + value + ")"),
        new Code("decimal()", value, "new JsonNumber(" + value + ")"),
        Code.of("Decimal", "Decimal(" + value + ")"));
  }

  private Sample time() {
    long millis = pick(List.of(0L, 1_000L, -1L, random.nextLong(4_000_000_000_000L)));
    return new Sample(
        Code.of("Instant", "Instant.parse(" + quoted(Instant.ofEpochMilli(millis)) + ")"),
        Code.of("time()", "new Date(" + millis + ")"),
        Code.of(
            "datetime",
            "(EPOCH + timedelta(milliseconds=%d)).astimezone(timezone(timedelta(hours=%d)))"
                .formatted(millis, random.nextInt(-3, 4))));
  }

  private Sample date() {
    String value = quoted(LocalDate.ofEpochDay(random.nextInt(-50_000, 50_000)));
    return new Sample(
        Code.of("LocalDate", "LocalDate.parse(" + value + ")"),
        Code.of("z.iso.date()", value),
        Code.of("date", "date.fromisoformat(" + value + ")"));
  }

  private Sample uuid() {
    String value = quoted(new UUID(random.nextLong(), random.nextLong()));
    return new Sample(
        Code.of("UUID", "UUID.fromString(" + value + ")"),
        Code.of("z.guid()", value),
        Code.of("UUID", "UUID(" + value + ")"));
  }

  private Sample size() {
    String name = pick(List.of("SMALL", "LARGE"));
    return new Sample(
        Code.of("Size", "Size." + name),
        Code.of("z.enum(['SMALL', 'LARGE'])", quoted(name)),
        Code.of("Size", "Size." + name));
  }
}
