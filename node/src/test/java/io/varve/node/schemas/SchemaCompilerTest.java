package io.varve.node.schemas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests payload validation, the rejection of unsupported schemas, and the step limit. */
class SchemaCompilerTest {

  private static ByteString json(String text) {
    return ByteString.copyFromUtf8(text.replace('\'', '"'));
  }

  private static CompiledSchema compile(String schema) {
    return SchemaCompiler.compileNew(SchemaJsonReader.read(json(schema)), SchemaDialect.ECMASCRIPT);
  }

  /** The rule and the pointer, or "valid". */
  private static String check(String schema, String payload) {
    return check(compile(schema), "", json(payload));
  }

  private static String check(CompiledSchema schema, String contentType, ByteString payload) {
    return schema
        .check(contentType, payload, Steps.forPayload(payload.size()))
        .map(violation -> (violation.getRule() + " " + violation.getPointer()).strip())
        .orElse("valid");
  }

  private static String list(int count, IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(","));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'properties':{'a':{'minimum':1}}} | {'a':1} | valid
          {'properties':{'a':{'items':{'minimum':1}}}} | {'a':[1,0]} | minimum /a/1
          {'properties':{'a/b~':{'type':'string'}}} | {'a/b~':1} | type /a~1b~0
          {'properties':{'a':{'required':['b']}}} | {'a':{}} | required /a/b
          {'additionalProperties':false} | {'x':1} | additionalProperties /x
          {'allOf':[{'properties':{'a':true}}],'unevaluatedProperties':false} | {'a':1} | valid
          {'allOf':[{'properties':{'a':true}}],'unevaluatedProperties':false} | {'a':1,'b':1} | unevaluatedProperties /b
          {'prefixItems':[{'const':1}],'items':false} | [1] | valid
          {'contains':{'const':1},'minContains':2} | [1,2] | minContains
          {'contains':{'const':1},'minContains':2} | [1,1] | valid
          {'anyOf':[{'type':'string'},{'type':'null'}]} | null | valid
          {'anyOf':[{'type':'string'},{'type':'null'}]} | 1 | type
          {'oneOf':[{'minimum':1},{'minimum':2}]} | 3 | oneOf
          {'if':{'type':'null'},'else':{'minimum':1}} | 0 | minimum
          {'not':{'type':'null'}} | null | not
          {'type':'integer'} | 1.0 | valid
          {'enum':[1,'a']} | 1.0 | valid
          {'maximum':9007199254740992} | 9007199254740993 | maximum
          {'multipleOf':0.01} | 19.99 | valid
          {'pattern':'^\\\\u0061+$'} | 'aa' | valid
          {'pattern':'^a$'} | 'a\\n' | pattern
          {'patternProperties':{'^n':{'type':'number'}},'additionalProperties':false} | {'n1':1} | valid
          {'format':'email','x-owner':'shop','title':'t','$comment':'c','default':1,'examples':[],'deprecated':true,'readOnly':true} | 'no mail' | valid
          {'$defs':{'n':{'type':'number'}},'items':{'$ref':'#/$defs/n'}} | [1,'a'] | type /1
          {'$id':'urn:shop:tree','$anchor':'t','required':['v'],'properties':{'k':{'$ref':'#t'}}} | {'v':1,'k':{'v':1,'k':{}}} | required /k/k/v
          {'$schema':'https://json-schema.org/draft/2020-12/schema','type':'object'} | [] | type
          {'type':'integer','maximum':100} | 1e100 | maximum
          {'type':'integer','minimum':1} | 1e19 | valid
          {'type':['integer','null'],'minimum':1} | 18446744073709551616 | valid
          {'type':'integer','exclusiveMaximum':100} | 18446744073709551666.0 | exclusiveMaximum
          {'multipleOf':2} | 9007199254740993 | multipleOf
          {'multipleOf':3e-399} | 1 | multipleOf
          {'uniqueItems':true} | [1,1.0] | uniqueItems
          {'uniqueItems':true} | [[1e19],[10000000000000000000]] | uniqueItems
          {'uniqueItems':true} | {'a':1,'b':1} | valid
          {'enum':[{'w':1}],'const':{'w':10e-1}} | {'w':1.0} | valid
          {'maxLength':4294967296} | 'a' | valid
          {'minItems':1e100} | [] | minItems
          {'maxContains':4294967296,'contains':true} | [1] | valid
          {'contains':true,'minContains':2,'maxContains':1} | 1 | valid
          {'oneOf':[{'type':'null'},{'required':['a']}]} | {} | oneOf /a
          {'anyOf':[{'type':'null'},{'items':{'minimum':1}}]} | [0] | minimum /0
          {'oneOf':[{'properties':{'k':{'const':'a'}}},{'properties':{'k':{'const':'b'}},'required':['x','y']}]} | {'k':'b'} | oneOf /x
          {'oneOf':[{'properties':{'k':{'const':'a'}}},{'properties':{'k':{'const':'b'}}}]} | {'k':'c'} | oneOf /k
          {'oneOf':[{'properties':{'k':{'const':1}}},{'properties':{'k':{'const':2.0}}}]} | {'k':20e-1} | valid
          {'type':'string','nullable':true,'example':'a','xml':{},'tsAdditionalProperties':false,'externalDocs':{}} | null | valid
          {'type':'array','nullable':true,'items':{'type':'string'}} | [null] | type /0
          {'$ref':'#/components/schemas/A','components':{'schemas':{'A':{'minimum':1}}}} | 0 | minimum
          {'$id':'Tree','type':'array','items':{'$ref':'Tree'}} | [[1]] | type /0/0
          {'$schema':'http://json-schema.org/draft-07/schema','items':[{'format':'email'},{'minimum':1}]} | ['a',0] | minimum /1
          {'$schema':'https://json-schema.org/draft/2019-09/schema','items':[{'minimum':1}]} | [1,0] | valid
          {'items':{'$ref':'#/components/schemas/A'},'components':{'schemas':{'A':{'minimum':1}}}} | [0] | minimum /0
          {'$defs':{'a':false},'definitions':{'b':false}} | 1 | valid
          {'items':{'$schema':'https://json-schema.org/draft/2020-12/schema','minimum':1}} | [0] | minimum /0
          false | 1 | false
          {} | {'a':1,'a':2} | json
          {} | {} {} | json
          {} | `` | json
          {'multipleOf':3} | 1e999999999 | json
          true | not JSON | valid
          """)
  void violationReportsRuleAndPointer(String schema, String payload, String expected) {
    assertThat(check(schema, payload)).isEqualTo(expected);
  }

  @Test
  void onlyJsonInUtf8Passes() {
    CompiledSchema any = compile("{}");
    assertThat(check(any, "Application/JSON; charset=utf-8", json("1"))).isEqualTo("valid");
    assertThat(check(any, "application/geo+json", json("1"))).isEqualTo("valid");
    assertThat(check(any, "text/plain", json("1"))).isEqualTo("json");
    assertThat(check(any, "", ByteString.copyFrom("{}", StandardCharsets.UTF_16LE)))
        .isEqualTo("json");
    assertThat(check("{}", "[".repeat(101) + "]".repeat(101))).isEqualTo("json");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':'text'} | "/type"
          7 | is not valid JSON Schema
          {'properties':{'a':{'requried':['b']}}} | unknown keyword "requried"
          {'$schema':'http://json-schema.org/draft-04/schema#'} | a $schema other than
          {'$schema':'http://json-schema.org/draft-07/schema#','prefixItems':[]} | unknown keyword "prefixItems"
          {'$schema':'http://json-schema.org/draft-07/schema#','$defs':{'a':{'type':'text'}}} | "/$defs/a/type"
          {'$schema':'https://json-schema.org/draft/2019-09/schema','items':{'$recursiveRef':'#'}} | $recursiveRef
          {'$ref':'#/components/schemas/A','components':{'schemas':{'A':{'minimun':1}}}} | unknown keyword "minimun"
          {'$id':'Order','items':{'$ref':'Line'}} | refers to Line,
          {'nullable':true,'allOf':[{'type':'string'}]} | nullable without type
          {'nullable':true,'anyOf':[{'type':'string'},{'type':'number'}]} | a branch {"type":"null"} in anyOf
          {'properties':{'v':{'minimum':0,'exclusiveMinimum':true}}} | with the bound itself
          {'maximum':0,'exclusiveMaximum':false} | omit false
          {'components':{'schemas':{'A':{'required':['b']}}}} | add "$ref"
          {'$id':'A','title':'t','x-a':1,'$defs':{},'definitions':{},'components':{}} | add "$ref"
          {'$ref':'#/definitions/a','definitions':{'a':{'$schema':'http://json-schema.org/draft-07/schema#'}}} | nested $schema
          {'items':{'$schema':'http://json-schema.org/draft-07/schema#'}} | nested $schema
          {'type' 'string'} | line 1, column 9
          {'items':{'$ref':'#/$defs/none'}} | /$defs/none
          {'items':{'$ref':'#none'}} | none
          {'$ref':'#'} | schemas deep
          {'$dynamicAnchor':'a','items':{'$dynamicRef':'#a'}} | $dynamicRef
          {'pattern':'(?<=a)'} | look-behind
          {'pattern':'(a)\\\\1'} | back-reference
          {'pattern':'\\\\p{Lettre}'} | unknown Unicode property Lettre
          {'pattern':'a{1000}(?i){1000}(?i){1000}'} | more than 100000 states
          {'patternProperties':{'(':true}} | missing closing
          {'pattern':'((a{1000}){1000}){1000}'} | more than 100000 states
          {'pattern':'(a{1000}[)]){1000}'} | more than 100000 states
          """)
  void unsupportedSchemaIsRejectedWithReason(String schema, String reason) {
    assertThatThrownBy(() -> compile(schema))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void externalReferencesAreRejectedAndNeverFetched(@TempDir Path directory) throws IOException {
    AtomicInteger requests = new AtomicInteger();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          requests.incrementAndGet();
          exchange.close();
        });
    server.start();
    try {
      String served = "http://127.0.0.1:" + server.getAddress().getPort() + "/";
      String file = Files.writeString(directory.resolve("other.json"), "{}").toUri().toString();
      for (String schema :
          List.of(
              "{'items':{'$ref':'" + served + "a'}}",
              "{'$id':'" + served + "a','items':{'$ref':'b'}}",
              "{'items':{'$ref':'" + file + "'}}",
              "{'items':{'$ref':'classpath:draft/2020-12/schema'}}")) {
        assertThatThrownBy(() -> compile(schema)).hasMessageContaining("only to parts of itself");
      }
      for (String schema :
          List.of("{'$schema':'%s'}", "{'items':{'$id':'urn:a:b','$schema':'%s'}}")) {
        assertThatThrownBy(() -> compile(schema.replace("%s", served)))
            .isInstanceOf(IllegalArgumentException.class);
      }
      assertThat(requests).hasValue(0);
    } finally {
      server.stop(0);
    }
  }

  @Test
  void exponentialReferencesHitStepLimit() {
    String doubling =
        list(
            60,
            i ->
                "'d"
                    + i
                    + "':{'allOf':["
                    + list(2, any -> "{'$ref':'#/$defs/d" + (i + 1) + "'}")
                    + "]}");
    assertThat(check("{'$defs':{" + doubling + ",'d60':{}},'items':{'$ref':'#/$defs/d0'}}", "[1]"))
        .isEqualTo("limit");
    String nested = "[".repeat(90) + "]".repeat(90);
    assertThat(check("{'items':{'allOf':[{'$ref':'#'},{'$ref':'#'}]}}", nested)).isEqualTo("limit");
    assertThat(check("{'items':{'$ref':'#'}}", nested)).isEqualTo("valid");
  }

  @Test
  void longReferenceChainDoesNotOverflowStack() {
    String chain = list(2_000, i -> "'d" + i + "':{'$ref':'#/$defs/d" + (i + 1) + "'}");
    assertThat(check("{'$defs':{" + chain + ",'d2000':{}},'items':{'$ref':'#/$defs/d0'}}", "[1]"))
        .isEqualTo("limit");
  }

  @Test
  void patternsDoNotBacktrack() {
    assertThat(check("{'pattern':'^(.*a){12}$'}", "'" + "a".repeat(5_000) + "!'"))
        .isEqualTo("pattern");
    assertThat(check("{'pattern':'^(a|b)*$'}", "'" + "ab".repeat(100_000) + "'"))
        .isEqualTo("valid");
    // A pattern that was not tried must not count as one that does not match.
    assertThat(check("{'not':{'pattern':'a{900}b'}}", "'" + "a".repeat(100_000) + "'"))
        .isEqualTo("limit");
  }

  @Test
  void uniqueItemsWithCollidingHashesHitStepLimit() {
    String unique = "{'uniqueItems':true}";
    assertThat(
            check(unique, "[" + list(20_000, i -> Long.toString(((i + 1L) << 32) + i + 1)) + "]"))
        .isEqualTo("limit");
    assertThat(check(unique, "[" + list(20_000, Integer::toString) + "]")).isEqualTo("valid");
  }

  @Test
  void largestEventWithTypicalSchemaIsWithinStepLimit() {
    String schema =
        "{'items':{'type':'object','required':['x','y'],'additionalProperties':false,'properties':{"
            + "'x':{'type':'integer','minimum':0,'maximum':99999},'y':{'type':'string','maxLength':9,'pattern':'^[a-z]+$'}}}}";
    assertThat(check(schema, "[" + list(48_000, i -> "{'x':" + i + ",'y':'abc'}") + "]"))
        .isEqualTo("valid");
  }

  @Tag("integration")
  @Test
  void longListsOfOrdinaryItemsAreWithinTheLimit() {
    Map.of(
            "{'pattern':'^[a-z0-9 .-]{1,255}$'}",
            "'quarterly report 1.pdf'",
            "{'pattern':'^.{1,2000}$'}",
            "'a'",
            "{'pattern':'^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'}",
            "'" + new UUID(1, 2) + "'",
            "{'title':'t','description':'d','type':'integer','minimum':0,'maximum':9}",
            "1",
            "{'type':'number','minimum':-1,'maximum':1}",
            "0.30000000000000004",
            "{'anyOf':[{'type':'string'},{'type':'null'}]}",
            "null",
            "{'enum':[" + list(250, i -> "'" + i + "'") + "]}",
            "'99'")
        .forEach((items, item) -> {
          String payload = "[" + list(1_000_000 / (item.length() + 1), any -> item) + "]";
          assertThat(check("{'items':" + items + "}", payload)).as(items).isEqualTo("valid");
        });
  }

  @Test
  void nestedTaggedUnionsAreWithinStepLimit() {
    String branches = list(5, i -> "{'properties':{'of':{'$ref':'#'},'op':{'const':" + i + "}}}");
    assertThat(
            check(
                "{'oneOf':[" + branches + "]}",
                "{'op':4,'of':".repeat(30) + "{'op':0}" + "}".repeat(30)))
        .isEqualTo("valid");
  }

  @Test
  void longPointerIsTruncatedAtCharacterBoundary() {
    assertThat(check("{'additionalProperties':false}", "{'" + "€".repeat(999) + "':1}"))
        .isEqualTo("additionalProperties /" + "€".repeat(66) + "…");
  }
}
