package io.varve.spring.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.spring.ReadModels;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** Applications that lack JPA, Micrometer or JDBC, each in a JVM of its own. */
@Tag("integration")
@VarveTest
class OptionalLibrariesTest {
  private static final String JPA_AND_MICROMETER =
      "flyway|jpa|hibernate|persistence-api|spring-orm|spring-data|data-commons|micrometer-core|micrometer-jakarta";

  /** Runs a command in an application with the given beans. */
  @EnableAutoConfiguration
  static class Program {
    public static void main(String[] beans) throws ClassNotFoundException {
      var application = new SpringApplicationBuilder(Program.class);
      for (String bean : beans) {
        application.sources(Class.forName(bean));
      }
      try (var context = application.run()) {
        CommandResult result =
            context.getBean(Commands.class).run(new Append("ada", new SaleEvent.Sold(1)));
        for (String bean : beans) {
          context.getBean(ReadModels.class).await(Class.forName(bean), result);
        }
      }
    }
  }

  @Test
  void readModelNeedsOnlyJdbc(EmbeddedVarve varve, @TempDir Path directory) throws Exception {
    run(varve, directory, JPA_AND_MICROMETER, JdbcTotals.class.getName());
  }

  @Test
  void commandsNeedNoDatabase(EmbeddedVarve varve, @TempDir Path directory) throws Exception {
    run(
        varve,
        directory,
        JPA_AND_MICROMETER + "|jdbc|spring-tx|boot-transaction|boot-sql|boot-persistence|Hikari");
  }

  private static void run(EmbeddedVarve varve, Path directory, String without, String... beans)
      throws Exception {
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(
                entry -> !Path.of(entry).getFileName().toString().matches(".*(" + without + ").*"))
            .collect(Collectors.joining(File.pathSeparator));
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dvarve.target=" + varve.target(),
                "-cp",
                classPath,
                Program.class.getName()));
    command.addAll(List.of(beans));
    Path output = directory.resolve("output");
    Process program =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      int exit = program.waitFor();
      assertThat(exit).as(Files.readString(output)).isZero();
    } finally {
      program.destroyForcibly();
    }
  }
}
