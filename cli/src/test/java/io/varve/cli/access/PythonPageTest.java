package io.varve.cli.access;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Manual;
import io.varve.testing.ProgramRun;
import io.varve.testing.Programs;
import io.varve.testing.PythonPackage;
import io.varve.testing.databases.PostgresServer;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Installs the Python client as docs/python-client.md says, and runs the page's examples. */
@Tag("system")
class PythonPageTest {
  private static final Path PAGE = Checkout.file("docs/python-client.md");

  @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();
  @TempDir Path directory;

  @Test
  void examplesWorkAfterInstallingFromGit() throws Exception {
    // The default timeout is for a machine that is not shared with six nodes.
    String examples =
        String.join("\n", Manual.blocks(PAGE, "python"))
            .replace("Client(targets)", "Client(targets, timeout=60)")
            .replace("tls=tls", "tls=tls, timeout=60");
    Files.writeString(directory.resolve("page.py"), examples);

    try (TestCluster cluster =
            TestCluster.whole(directory.resolve("plain"), 3).start().awaitReady();
        SecuredNodes secured = new SecuredNodes(directory)) {
      String token = secured.administer("access create billing --rights append --prefix invoices/");
      String printed =
          runAfter(
              snippet("python-install"),
              "export VARVE_TARGET=%s SECURED_TARGET=%s VARVE_TOKEN=%s DATABASE_URL='%s'; python3 page.py"
                  .formatted(
                      cluster.target(),
                      secured.nodes.addresses(),
                      token,
                      POSTGRES.createDatabase("page")));

      assertThat(printed)
          .isEqualTo(
              """
              20 left
              only 30 left
              3 moves
              [Addressed(city='Oslo', country='NO')]
              [('Ada',)]
              0 waiting; 1 queued
              {'account-1': 1}
              account-1 is at version 1, not 0
              [2, 3, 4]
              False
              True
              Paid(amount=Decimal('19.90'), note=None) 19.9 19.90
              ['payment']
              bob may read
              Opened {'owner': 'Ada'}
              followed version 4
              4 erased
              []
              1 changed: [(40, None)]
              {'data/owner': 1}
              ['order-7']
              1 erased; 0 not covered
              100 measured
              Measured
              {'invoices/17': 1}
              """);
    }
  }

  @Test
  void projectionsAndDatabaseRecipesWorkOnPostgres() {
    try (TestCluster cluster = TestCluster.whole(directory, 1).start().awaitReady()) {
      List<String> pytest =
          PythonPackage.DEBIAN.command(
              "-m",
              "pytest",
              "-q",
              "-p",
              "no:cacheprovider",
              "tests/real_postgres.py",
              "tests/real_postgres_read_model.py");
      pytest.add(2, "VARVE_TARGET=" + cluster.target());
      pytest.add(2, "DATABASE_URL=" + POSTGRES.createDatabase("recipes"));

      assertThat(Programs.run(pytest)).containsPattern("(?m)^\\d+ passed in ");
    }
  }

  @Test
  void wheelHasTypesAndCoexistsWithAnApplicationsOwnDescriptors() throws Exception {
    String wheel = "python3 -m pip wheel --no-deps \"$CLONE/client/python\"";
    assertThat(PAGE).content().contains(wheel);
    Files.writeString(
        directory.resolve("check.py"),
        """
        from importlib import metadata, resources
        from google.protobuf import descriptor_pb2, descriptor_pool
        own = descriptor_pb2.FileDescriptorProto(name="varve/v1/event.proto", package="varve.v1")
        descriptor_pool.Default().AddSerializedFile(own.SerializeToString())
        print((resources.files("varve_client") / "py.typed").is_file(), *metadata.requires("varve-client"))
        """);

    assertThat(runAfter(wheel + "\npython3 -m pip install *.whl\n", "python3 check.py"))
        .matches("True grpcio ?\\(?>=[\\d.]+\\)? protobuf ?\\(?>=[\\d.]+\\)?\n");
  }

  /**
   * Installs from a repository with only the package, offline, and returns what a command prints.
   */
  private String runAfter(String install, String command) throws Exception {
    String script =
        """
        export CLONE=$PWD/clone PIP_NO_INDEX=1 PIP_NO_BUILD_ISOLATION=false
        {
          mkdir -p clone/client && cp -r '%s' clone/client
          (cd clone && git init && git add . && git -c user.name=t -c user.email=t@example.org commit -m copy)
          %s -m venv --system-site-packages --without-pip venv
          . venv/bin/activate
          %s
        } >install.log 2>&1 || { cat install.log; exit 1; }
        rm -rf clone
        %s
        """
            .formatted(PythonPackage.HOME, PythonPackage.DEBIAN.interpreter(), install, command);
    ProgramRun run = ProgramRun.of(directory, Duration.ofMinutes(5), "bash", "-ec", script);
    assertThat(run.exit()).as(run.output()).isZero();
    return run.output();
  }
}
