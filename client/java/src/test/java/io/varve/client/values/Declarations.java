package io.varve.client.values;

import static java.util.stream.Collectors.joining;

import io.varve.client.values.Sample.Code;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Makes one random event class and a value of it, as the same declaration in Java, in zod, and as
 * Python's dataclasses or pydantic models.
 */
final class Declarations {
  private static final int MAX_DEPTH = 3;

  /** A field. Its Python default is empty if it has none. */
  private record Field(String name, String stored, Supplier<Sample> values, String pythonDefault) {}

  final List<String> javaClasses = new ArrayList<>();
  final List<String> pythonClasses = new ArrayList<>();
  final String name;
  final Sample event;

  private final Random random;
  private final Scalars scalars;
  private final boolean isPydantic;
  private int names;

  /** With a hazard, the event has that value in some place. */
  Declarations(String name, long seed, Hazard hazard) {
    this.name = name;
    this.random = new Random(seed);
    this.scalars = new Scalars(random);
    this.isPydantic = random.nextBoolean();
    List<Field> fields = fields(MAX_DEPTH);
    if (hazard != Hazard.NONE) {
      fields.add(0, plain(around(() -> hazard.sample)));
    }
    String declared = "@EventType(\"%s\")".formatted(name);
    this.event = record(name, fields, declared, "@event_type(\"%s\")\n".formatted(name), "").get();
  }

  private Supplier<Sample> around(Supplier<Sample> hazard) {
    return switch (random.nextInt(4)) {
      case 0 -> around(() -> list(List.of(hazard.get())));
      case 1 -> around(record(nextName(), List.of(plain(hazard)), "", "", ""));
      default -> hazard;
    };
  }

  private String nextName() {
    return name + "Part" + names++;
  }

  private Supplier<Sample> type(int depth) {
    return switch (depth == 0 ? 0 : random.nextInt(8)) {
      case 1 -> record(nextName(), fields(depth - 1), "", "", "");
      case 2 -> union(depth - 1);
      case 3 -> several(type(depth - 1), Declarations::list);
      case 4 -> several(scalars.anyType(), Declarations::set);
      case 5 -> several(type(depth - 1), Declarations::map);
      default -> scalars.anyType();
    };
  }

  /** The first element only gives the type if there are no others. */
  private Supplier<Sample> several(
      Supplier<Sample> element, Function<List<Sample>, Sample> collection) {
    return () -> {
      Sample full = collection.apply(Stream.generate(element).limit(random.nextInt(1, 4)).toList());
      return random.nextInt(4) > 0 ? full : emptied(full);
    };
  }

  private static Sample emptied(Sample full) {
    String java = full.java().type();
    String empty = java.substring(0, java.indexOf('<')) + ".of()";
    String javaScript = java.startsWith("Map") ? "{}" : "[]";
    String python = full.python().type();
    return new Sample(
        Code.of(java, empty),
        new Code(
            full.javaScript().type(),
            javaScript,
            java.startsWith("Set") ? "new Set()" : javaScript),
        Code.of(python, python.substring(0, python.indexOf('[')) + "()"));
  }

  private static Code joined(List<Sample> elements, Function<Sample, Code> language, String each) {
    Function<Function<Code, String>, String> all =
        part ->
            IntStream.range(0, elements.size())
                .mapToObj(i -> each.formatted(part.apply(language.apply(elements.get(i))), i))
                .collect(joining(", "));
    return new Code(
        language.apply(elements.get(0)).type(),
        all.apply(Code::written),
        all.apply(Code::expected));
  }

  private static Sample list(List<Sample> elements) {
    return new Sample(
        joined(elements, Sample::java, "%s").within("List<%s>", "List.of(%s)"),
        joined(elements, Sample::javaScript, "%s").within("z.array(%s)", "[%s]"),
        joined(elements, Sample::python, "%s").within("list[%s]", "[%s]"));
  }

  private static Sample set(List<Sample> given) {
    // Equal times have other offsets in Python, and equal decimals another scale in Java.
    List<Sample> elements =
        given.get(0).java().type().matches("Instant|BigDecimal")
            ? given.subList(0, 1)
            : given.stream().distinct().toList();
    Code items = joined(elements, Sample::javaScript, "%s");
    return new Sample(
        joined(elements, Sample::java, "%s").within("Set<%s>", "Set.of(%s)"),
        new Code(
            "z.array(%s).transform((all) => new Set(all))".formatted(items.type()),
            "[%s]".formatted(items.written()),
            "new Set([%s])".formatted(items.expected())),
        joined(elements, Sample::python, "%s").within("frozenset[%s]", "frozenset([%s])"));
  }

  private static Sample map(List<Sample> values) {
    String entry = "\"key %2$d\": %1$s";
    return new Sample(
        joined(values, Sample::java, "\"key %2$d\", %1$s").within("Map<String, %s>", "Map.of(%s)"),
        joined(values, Sample::javaScript, entry).within("z.record(z.string(), %s)", "{%s}"),
        joined(values, Sample::python, entry).within("dict[str, %s]", "{%s}"));
  }

  private List<Field> fields(int depth) {
    List<Field> fields = new ArrayList<>();
    for (int i = random.nextInt(5); i > 0; i--) {
      fields.add(
          switch (random.nextInt(8)) {
            case 0, 1 -> optional(type(depth));
            case 2 -> withDefault(scalars.smallInteger(), false);
            case 3 -> withDefault(scalars.text(), true);
            default -> plain(type(depth));
          });
    }
    return fields;
  }

  private Field plain(Supplier<Sample> values) {
    return field(values, "");
  }

  private Field field(Supplier<Sample> values, String pythonDefault) {
    String own = "field" + names++;
    return new Field(own, random.nextInt(4) == 0 ? "stored_" + own : own, values, pythonDefault);
  }

  /** An empty value stands for an argument that is not passed. */
  private Field optional(Supplier<Sample> values) {
    return field(
        () -> {
          Sample one = values.get();
          Code java = one.java().within("Optional<%s>", "Optional.of(%s)");
          Code javaScript = one.javaScript().within("%s.nullish()", "%s");
          Code python = one.python().within("Optional[%s]", "%s");
          int form = random.nextInt(4);
          return form > 1
              ? new Sample(java, javaScript, python)
              : new Sample(
                  Code.of(java.type(), "Optional.empty()"),
                  Code.of(javaScript.type(), form == 0 ? "" : "null"),
                  Code.of(python.type(), form == 0 ? "" : "None"));
        },
        "default=None");
  }

  /** Java has no defaults, so it reads the value only if the writer has stored it. */
  private Field withDefault(Sample value, boolean isGenerated) {
    String given = value.python().written();
    String source = isGenerated ? "generated(" + given + ")" : given;
    Sample omitted =
        new Sample(
            value.java(),
            new Code("%s.default(%s)".formatted(value.javaScript().type(), source), "", given),
            new Code(value.python().type(), "", given));
    return field(() -> omitted, (isGenerated ? "default_factory=" : "default=") + source);
  }

  private Supplier<Sample> union(int depth) {
    String union = nextName();
    // A dataclass cannot have a field with the name that Java stores by default.
    String property = isPydantic ? "@type" : "kind";
    List<String> members = List.of(nextName(), nextName());
    List<Supplier<Sample>> values = new ArrayList<>();
    for (String member : members) {
      Sample tag =
          new Sample(
              Code.of("", ""),
              Code.of("z.literal('%s')".formatted(member), "'" + member + "'"),
              Code.of("Literal['%s']".formatted(member), "'" + member + "'"));
      List<Field> fields = fields(depth);
      fields.add(0, new Field("kind", property, () -> tag, ""));
      String annotation = "@%s(\"%s\")".formatted(isPydantic ? "TypeName" : "JsonTypeName", member);
      values.add(record(member, fields, annotation, "", " implements " + union));
    }
    javaClasses.add(
        (isPydantic
                ? ""
                : "@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = \"kind\") @JsonSubTypes({@JsonSubTypes.Type(%s.class), @JsonSubTypes.Type(%s.class)}) "
                    .formatted(members.get(0), members.get(1)))
            + "public sealed interface %s {}".formatted(union));
    return () -> {
      List<Sample> each = values.stream().map(Supplier::get).toList();
      Sample one = each.get(random.nextInt(2));
      String schemas = each.stream().map(it -> it.javaScript().type()).collect(joining(", "));
      return new Sample(
          Code.of(union, one.java().written()),
          retyped(
              one.javaScript(), "z.discriminatedUnion('%s', [%s])".formatted(property, schemas)),
          retyped(one.python(), "Union[" + String.join(", ", members) + "]"));
    };
  }

  private static Code retyped(Code code, String type) {
    return new Code(type, code.written(), code.expected());
  }

  private Supplier<Sample> record(
      String type, List<Field> fields, String annotation, String decorator, String supertype) {
    List<String> components = new ArrayList<>();
    StringBuilder python =
        new StringBuilder(
            decorator
                + (isPydantic ? "class %s(BaseModel):" : "@dataclass(kw_only=True)\nclass %s:")
                    .formatted(type)
                + "\n    pass\n");
    for (Field field : fields) {
      Sample sample = field.values.get();
      boolean hasAlias = !field.name.equals(field.stored);
      if (!sample.java().type().isEmpty()) {
        components.add(
            (hasAlias ? "@JsonProperty(\"%s\") ".formatted(field.stored) : "")
                + sample.java().type()
                + " "
                + field.name);
      }
      String options =
          Stream.of(
                  field.pythonDefault,
                  hasAlias && isPydantic ? "alias='%s'".formatted(field.stored) : "")
              .filter(option -> !option.isEmpty())
              .collect(joining(", "));
      python.append(
          "    %s: %s = %s(%s)\n"
              .formatted(
                  isPydantic ? field.name : field.stored,
                  sample.python().type(),
                  isPydantic ? "Field" : "field",
                  options));
    }
    javaClasses.add(
        "%s public record %s(%s)%s {}"
            .formatted(annotation, type, String.join(", ", components), supertype));
    pythonClasses.add(python.toString());
    return () -> value(type, fields);
  }

  private static Sample value(String type, List<Field> fields) {
    List<Sample> values = fields.stream().map(field -> field.values.get()).toList();
    Function<Function<Sample, String>, String> object =
        part ->
            IntStream.range(0, fields.size())
                .filter(i -> !part.apply(values.get(i)).isEmpty())
                .mapToObj(
                    i -> "'%s': %s".formatted(fields.get(i).stored, part.apply(values.get(i))))
                .collect(joining(", ", "{", "}"));
    String arguments =
        values.stream()
            .map(one -> one.java().written())
            .filter(argument -> !argument.isEmpty())
            .collect(joining(", "));
    return new Sample(
        Code.of(type, "new %s(%s)".formatted(type, arguments)),
        new Code(
            "z.object(%s)".formatted(object.apply(one -> one.javaScript().type())),
            object.apply(one -> one.javaScript().written()),
            object.apply(one -> one.javaScript().expected())),
        new Code(
            type,
            "%s(**%s)".formatted(type, object.apply(one -> one.python().written())),
            "%s(**%s)".formatted(type, object.apply(one -> one.python().expected()))));
  }
}
