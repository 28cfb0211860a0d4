package io.varve.client.values;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewEvent;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventSerializationException;
import io.varve.client.serialization.EventTypes;
import io.varve.testing.Programs;
import io.varve.testing.PythonPackage;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.tools.ToolProvider;
import tools.jackson.databind.ObjectMapper;

/** Turns declarations into a program per language, which writes their events and reads others'. */
final class Exchange implements AutoCloseable {
  /** A payload, or else the reason why its writer has refused the value. */
  record Written(String payload, String refusal) {}

  private static final ObjectMapper JSON = new ObjectMapper();

  private static final String JAVA =
      """
      import com.fasterxml.jackson.annotation.*;
      import io.varve.client.commands.EventType;
      import io.varve.client.serialization.TypeName;
      import java.math.*;
      import java.time.*;
      import java.util.*;
      import java.util.function.Supplier;

      public class Cases {
        public enum Size { SMALL, LARGE }
        public static class Visible { int shown = 1; }
        public static class Hidden extends Visible { int secret = 2; }
        %s
        public static final List<Supplier<Object>> VALUES = List.of(%s);
      }
      """;

  private static final String JAVASCRIPT =
      """
      import { z } from 'zod';
      import { eventType, JsonNumber } from './target/src/index.js';
      import { bigInteger, decimal, time } from './target/src/zod.js';
      import { exchange, generated } from './target/test/value-exchange.js';

      class Hidden { shown = 1; #secret = 2; get secret() { return this.#secret; } }

      exchange([%s]);
      """;

  private static final String PYTHON =
      """
      from dataclasses import dataclass, field
      from datetime import date, datetime, timedelta, timezone
      from decimal import Decimal
      from enum import Enum
      from typing import Any, Literal, Optional, Union
      from uuid import UUID
      from pydantic import BaseModel, Field
      from value_exchange import exchange, generated
      from varve_client import event_type

      EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
      Size = Enum("Size", {"SMALL": "SMALL", "LARGE": "LARGE"})

      class Hidden:
          def __init__(self): self.__secret = 2

      %s

      exchange([%s])
      """;

  private final Path directory;
  private final List<String> node;
  private final List<String> python;
  private final URLClassLoader classes;
  private final List<?> javaValues;

  /** The TypeScript package must be built. */
  Exchange(List<Declarations> cases, Path directory, Path typeScript, PythonPackage interpreter)
      throws IOException, ReflectiveOperationException {
    this.directory = directory;
    Path script = Files.createTempFile(typeScript, "cases", ".mjs");
    Files.writeString(script, JAVASCRIPT.formatted(all(cases, ",\n", Exchange::inJavaScript)));
    this.node = List.of("node", script.toString());

    Path module = directory.resolve("cases.py");
    Files.writeString(
        module,
        PYTHON.formatted(
            all(cases, "\n", one -> String.join("\n", one.pythonClasses)),
            all(cases, ",\n", Exchange::inPython)));
    Files.copy(
        PythonPackage.HOME.resolve("tests/value_exchange.py"),
        directory.resolve("value_exchange.py"));
    this.python = interpreter.command("-X", "utf8", module.toString());

    Path source = directory.resolve("Cases.java");
    Files.writeString(
        source,
        JAVA.formatted(
            all(cases, "\n", one -> String.join("\n", one.javaClasses)),
            all(cases, ",\n", one -> "() -> " + one.event.java().written())));
    String classPath = System.getProperty("java.class.path");
    String[] arguments = {"-proc:none", "-encoding", "UTF-8", "-cp", classPath, source.toString()};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    this.classes =
        new URLClassLoader(new URL[] {directory.toUri().toURL()}, getClass().getClassLoader());
    this.javaValues = (List<?>) classes.loadClass("Cases").getField("VALUES").get(null);
  }

  private static String all(
      List<Declarations> cases, String separator, Function<Declarations, String> code) {
    return cases.stream().map(code).collect(joining(separator));
  }

  private static String inJavaScript(Declarations one) {
    Sample.Code code = one.event.javaScript();
    return "[eventType('%s', %s), %s, %s]"
        .formatted(one.name, code.type(), code.written(), code.expected());
  }

  private static String inPython(Declarations one) {
    Sample.Code code = one.event.python();
    return "(%s, lambda: %s, lambda: %s)".formatted(one.name, code.written(), code.expected());
  }

  /** Makes the event of each declaration. */
  List<Written> write(Language writer) throws IOException {
    if (writer != Language.JAVA) {
      return List.of(JSON.readValue(run(writer, "write"), Written[].class));
    }
    List<Written> written = new ArrayList<>();
    for (int i = 0; i < javaValues.size(); i++) {
      Object value = javaValue(i);
      try {
        written.add(new Written(codec(value).encode("s", value).build().data().toUtf8(), ""));
      } catch (EventSerializationException refused) {
        written.add(new Written("", String.valueOf(refused.getMessage())));
      }
    }
    return List.copyOf(written);
  }

  /** Reads a payload per declaration. Returns how each differs from its value; empty = equal. */
  List<String> read(Language reader, List<String> payloads) throws IOException {
    if (reader != Language.JAVA) {
      Path file = directory.resolve("payloads.json");
      JSON.writeValue(file.toFile(), payloads);
      return List.of(JSON.readValue(run(reader, "read", file.toString()), String[].class));
    }
    List<String> differences = new ArrayList<>();
    for (int i = 0; i < payloads.size(); i++) {
      differences.add(readInJava(javaValue(i), payloads.get(i)));
    }
    return List.copyOf(differences);
  }

  private static String readInJava(Object expected, String payload) {
    NewEvent event =
        NewEvent.builder("s", expected.getClass().getSimpleName()).data(payload).build();
    try {
      Object read = codec(expected).value(event.recordedAt(1, 1, Instant.EPOCH)).orElseThrow();
      return read.equals(expected) ? "" : read + " instead of " + expected;
    } catch (EventSerializationException unreadable) {
      return String.valueOf(unreadable.getMessage());
    }
  }

  private Object javaValue(int index) {
    return ((Supplier<?>) javaValues.get(index)).get();
  }

  private static EventCodec codec(Object value) {
    return EventCodec.json(EventTypes.of(value.getClass()));
  }

  /** Returns the line with the result, without any warnings. */
  private String run(Language language, String... arguments) {
    List<String> command = new ArrayList<>(language == Language.PYTHON ? python : node);
    command.addAll(List.of(arguments));
    return Programs.run(command)
        .lines()
        .filter(line -> line.startsWith("["))
        .reduce((first, last) -> last)
        .orElseThrow();
  }

  @Override
  public void close() throws IOException {
    classes.close();
  }
}
