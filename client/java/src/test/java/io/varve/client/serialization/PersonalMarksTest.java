package io.varve.client.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import io.varve.client.ErasedFields;
import io.varve.client.MarkedTypes;
import io.varve.client.NewEvent;
import io.varve.client.commands.EventTag;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Key;
import io.varve.client.commands.Personal;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.PropertyNamingStrategies;

class PersonalMarksTest {
  private static EventTypes typeOf(Class<?> type) {
    return EventTypes.builder().add(type, "T", 1).build();
  }

  private static NewEvent.Builder event(String json) {
    return NewEvent.builder("source", "T").data(json.replace('\'', '"'));
  }

  private static Optional<ErasedFields> fields(
      MarkedTypes types, NewEvent.Builder event, String... subjects) {
    return types
        .personalFields()
        .of(event.build().recordedAt(5, 1, Instant.EPOCH), Set.of(subjects));
  }

  record Payment(
      long payerId,
      String payeeId,
      @Personal(of = "payerId") @EventTag("email") Optional<String> payerMail,
      @Personal(of = "payeeId") @Nullable String payeeName,
      @Personal OptionalInt age) {}

  @Test
  void eachSubjectHasItsOwnFieldsAndTags() {
    EventTypes types = typeOf(Payment.class);
    var payment =
        event("{'payerId':7.0,'payeeId':'p\\/8','payerMail':'a','payeeName':'9','age':3}");

    assertThat(fields(types, payment, "7"))
        .contains(ErasedFields.data("/payerMail").withTags("email"));
    assertThat(fields(types, payment, "p/8", "source"))
        .contains(ErasedFields.data("/payeeName", "/age"));
    assertThat(fields(types, payment, "9")).isEmpty();
  }

  record Renamed(
      @JsonProperty("to") @JsonAlias("recipient") String payee,
      @Personal(of = "payee") @JsonProperty("a/b~") @JsonAlias("old") Optional<String> name) {}

  @Test
  void pointersUseJacksonsNamesAndAliases() {
    assertThat(fields(typeOf(Renamed.class), event("{'recipient':'p','old':'Ada'}"), "p"))
        .contains(ErasedFields.data("/a~1b~0", "/old"));
  }

  @Test
  void pointersFollowACustomNamingStrategy() {
    EventTypes types = typeOf(Payment.class);
    var snakeCase =
        types.customizeJson(
            mapper -> mapper.propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE));
    var payment = event("{'payer_id':7,'payee_id':'p','payee_name':'Ada'}");

    assertThat(fields(snakeCase, payment, "p")).contains(ErasedFields.data("/payee_name"));
    assertThatThrownBy(() -> fields(types, payment, "p"))
        .isInstanceOf(EventSerializationException.class);
  }

  record Party(String id, @Personal(of = "id") Optional<String> name) {}

  record Line(long cents, @Personal(of = "buyer") Optional<String> note) {}

  record Box<T>(T content) {}

  record Order(
      String buyer,
      Optional<Party> seller,
      Box<Party> carrier,
      List<Line> lines,
      Map<String, Line[]> returns) {}

  @Test
  void nestedFieldsFindTheirSubjectOutwards() {
    EventTypes types = typeOf(Order.class);
    var order =
        event(
            "{'buyer':'b','seller':{'id':'s','name':'Sam'},'carrier':{'content':{'id':'c'}},"
                + "'lines':[{'cents':1,'note':'x'}]}");

    assertThat(fields(types, order, "b"))
        .contains(ErasedFields.data("/lines/*/note", "/returns/*/*/note"));
    assertThat(fields(types, order, "s", "c"))
        .contains(ErasedFields.data("/seller/name", "/carrier/content/name"));
  }

  record Strict(@Personal Optional<String> name) {
    Strict {
      if (name.isEmpty()) {
        throw new IllegalArgumentException("a name is required");
      }
    }
  }

  record StrictList(List<Strict> names) {}

  record ObjectId(Map<String, String> map) {}

  record OfObject(ObjectId id, @Personal(of = "id") Optional<String> name) {}

  static Stream<Arguments> unreadable() {
    return Stream.of(
        Arguments.of(
            StrictList.class, event("{'names':[{'name':'A'}]}"), "null at [/names/*/name]"),
        Arguments.of(OfObject.class, event("{'id':{'map':{'a':'source'}}}"), "subject at /id"),
        Arguments.of(Party.class, event("{}").metadata("{\"eventGeneration\":2}"), "generation 2"),
        Arguments.of(Party.class, event("name=Ada"), "cannot be read"));
  }

  @ParameterizedTest
  @MethodSource("unreadable")
  void unreadableEventOfTheSubjectIsRefused(Class<?> type, NewEvent.Builder event, String why) {
    assertThatThrownBy(() -> fields(typeOf(type), event, "source"))
        .isInstanceOf(EventSerializationException.class)
        .hasMessageContainingAll("position 5", why);
  }

  @Test
  void unreadableEventOfAnotherPersonIsSkippedUnlessItIsNotJson() {
    EventTypes types = typeOf(Party.class);
    assertThat(fields(types, event("{'id':'q','name':[1e999999999]}"), "p")).isEmpty();
    assertThatThrownBy(() -> fields(types, event("id=q"), "p")).hasMessageContaining("not JSON");
  }

  record Primitive(@Personal long salary) {}

  @EventType
  record Required(@Personal String name) {}

  record UnknownSubject(@Personal(of = "payee") Optional<String> name) {}

  record ManySubjects(List<String> ids, @Personal(of = "ids") Optional<String> name) {}

  record SubjectInList(List<Party> parties) {}

  record IsKey(@Key @Personal Optional<String> id) {}

  record SharedTag(
      @EventTag("mail") String shop, @Personal @EventTag("mail") Optional<String> customer) {}

  record TagOfTwo(
      String id,
      @Personal(of = "id") @EventTag("mail") Optional<String> one,
      @Personal @EventTag("mail") Optional<String> other) {}

  record ColonInTag(@Personal @EventTag("a:b") Optional<String> name) {}

  record ErasableSubject(
      @Personal Optional<String> id, @Personal(of = "id") Optional<String> name) {}

  record Recursive(@Personal Optional<String> name, List<Recursive> children) {}

  sealed interface Contact {}

  @TypeName("Phone")
  record Phone(@Personal Optional<String> number) implements Contact {}

  record Polymorphic(Contact contact) {}

  record Unwrapped(@JsonUnwrapped Party party) {}

  record Wrapper(@JsonValue @Personal Optional<String> text) {}

  record Wrapped(Wrapper name) {}

  @Personal.None
  record Contradictory(@Personal Optional<String> name) {}

  static Stream<Arguments> invalid() {
    return Stream.of(
        Arguments.of(Primitive.class, "Primitive.salary is @Personal, so"),
        Arguments.of(Required.class, "make it an Optional or @Nullable"),
        Arguments.of(UnknownSubject.class, "of 'payee', but neither"),
        Arguments.of(ManySubjects.class, "must be one id"),
        Arguments.of(SubjectInList.class, "parties.name is @Personal of 'id', which is in a coll"),
        Arguments.of(IsKey.class, "and the @Key"),
        Arguments.of(SharedTag.class, "shares the tag name 'mail' with shop"),
        Arguments.of(TagOfTwo.class, "shares the tag name 'mail' with other"),
        Arguments.of(ColonInTag.class, "no colon"),
        Arguments.of(ErasableSubject.class, "has removed its subject"),
        Arguments.of(Recursive.class, "it is recursive"),
        Arguments.of(Polymorphic.class, "several classes"),
        Arguments.of(Unwrapped.class, "no JSON property of its own"),
        Arguments.of(Wrapped.class, "@JsonValue"),
        Arguments.of(Contradictory.class, "@Personal.None"));
  }

  @ParameterizedTest
  @MethodSource("invalid")
  void invalidMarkIsRefusedAtRegistration(Class<?> type, String why) {
    assertThatThrownBy(() -> typeOf(type))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(why);
  }

  @Test
  void invalidMarkIsRefusedWhenAnUnregisteredClassIsWritten() {
    assertThatThrownBy(() -> EventCodec.json(EventTypes.none()).encode("s", new Required("Ada")))
        .hasMessageContaining("Required.name is @Personal");
  }

  record WholeContact(@Personal Optional<Contact> contact) {}

  record Endless<T>(T value, Optional<Endless<List<T>>> next) {}

  @Test
  void unusualShapesAreAcceptedIfUnmarkedOrMarkedWhole() {
    assertThat(typeOf(Endless.class).personalFields().marks()).isEmpty();
    assertThat(fields(typeOf(WholeContact.class), event("{}"), "source"))
        .contains(ErasedFields.data("/contact"));
  }

  record Unmarked(String id, String name) {}

  @Personal.None
  record Anonymous(String id) {}

  private static <E> EventTypes upcastToParty(Class<E> old) {
    return EventTypes.builder()
        .add(old, "T", 1)
        .add(Party.class, "T", 2)
        .upcast(old, Party.class, event -> new Party("p", Optional.empty()))
        .build();
  }

  @Test
  void everyGenerationMustBeMarkedOrSayThatItHasNone() {
    assertThatThrownBy(() -> upcastToParty(Unmarked.class))
        .hasMessageContainingAll("Unmarked has no @Personal field", "@Personal.None");
    assertThat(fields(upcastToParty(Anonymous.class), event("{'id':'p'}"), "p")).isEmpty();
  }
}
