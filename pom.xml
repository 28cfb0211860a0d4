<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.varve</groupId>
  <artifactId>varve</artifactId>
  <version>0.10.0</version>
  <packaging>pom</packaging>
  <name>Varve</name>
  <description>A clustered event store: one totally ordered, Raft-replicated log with conditional appends.</description>

  <modules>
    <module>tests/logging</module>
    <module>proto</module>
    <module>statemachine</module>
    <module>node</module>
    <module>tests/support</module>
    <module>client/java</module>
    <module>client/java/mvstore</module>
    <module>client/java/transport</module>
    <module>client/spring-boot-starter</module>
    <module>client/testkit/junit</module>
    <module>client/testkit</module>
    <module>gateway-http</module>
    <module>cli/backup</module>
    <module>cli/demo</module>
    <module>cli</module>
    <module>client/kafka-connect</module>
    <module>client/pekko</module>
    <module>tests/pekko-2</module>
    <module>tests/faults</module>
    <module>tests/read-models</module>
    <module>deploy/netty</module>
    <module>deploy/distribution</module>
    <module>deploy</module>
    <module>client/bom</module>
    <module>docs/examples</module>
    <module>tests/consumer/plain</module>
    <module>tests/consumer/spring-boot</module>
    <module>tests/consumer</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-11-21T00:00:00Z</project.build.outputTimestamp>

    <!-- Libraries. The one place for their versions. -->
    <armeria.version>1.44.0</armeria.version>
    <assertj.version>3.27.7</assertj.version>
    <archunit.version>1.5.1</archunit.version>
    <auto-value.version>1.11.1</auto-value.version>
    <awaitility.version>4.4.1</awaitility.version>
    <aws-sdk.version>2.61.10</aws-sdk.version>
    <tink.version>1.24.0</tink.version>
    <caffeine.version>3.3.1</caffeine.version>
    <commons-compress.version>1.28.0</commons-compress.version>
    <errorprone.version>2.54.0</errorprone.version>
    <grpc.version>1.86.0</grpc.version>
    <h2.version>2.6.260</h2.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <jackson.version>3.3.1</jackson.version>
    <!-- What Spring Boot manages. The client, test kit and starter must run on it too. -->
    <jackson-oldest.version>3.1.9</jackson-oldest.version>
    <!-- Only for Armeria and Pekko, whose APIs have Jackson 2's types. Varve's own code does not use it. -->
    <jackson-2.version>2.23.1</jackson-2.version>
    <jetcd.version>0.8.7</jetcd.version>
    <jmh.version>1.37</jmh.version>
    <json-schema-validator.version>3.0.9</json-schema-validator.version>
    <re2j.version>1.9</re2j.version>
    <icu4j.version>79.1</icu4j.version>
    <jspecify.version>1.0.1</jspecify.version>
    <junit.version>6.1.3</junit.version>
    <!-- Also in tests/kafka/pom.xml. -->
    <kafka.version>4.4.0</kafka.version>
    <kubernetes.version>27.0.1</kubernetes.version>
    <logback.version>1.6.10</logback.version>
    <logstash-logback-encoder.version>9.0</logstash-logback-encoder.version>
    <metrics.version>4.2.40</metrics.version>
    <micrometer.version>1.18.1</micrometer.version>
    <!-- For Armeria, and for the distribution's gRPC: see deploy/netty. -->
    <netty.version>4.2.22.Final</netty.version>
    <conscrypt.version>2.10.0</conscrypt.version>
    <nimbus.version>10.11.1</nimbus.version>
    <okhttp-eventsource.version>4.3.0</okhttp-eventsource.version>
    <hikari.version>7.1.0</hikari.version>
    <mariadb.version>4.0.0</mariadb.version>
    <sqlite.version>3.55.0.0</sqlite.version>
    <opentelemetry.version>1.69.1</opentelemetry.version>
    <!-- The newest for which Pekko Projections and the TCK resolve. tests/pekko-2 runs the same jar on Pekko 2. -->
    <pekko.version>1.7.0</pekko.version>
    <pekko-jdbc.version>1.1.1</pekko-jdbc.version>
    <pekko-2.version>2.1.0</pekko-2.version>
    <pekko-2-jdbc.version>2.0.0</pekko-2-jdbc.version>
    <pekko-projection.version>1.0.0</pekko-projection.version>
    <picocli.version>4.7.7</picocli.version>
    <postgresql.version>42.7.15</postgresql.version>
    <!-- Compiled against 4.37, the generated code calls a method that Spring Boot's 4.36 lacks. -->
    <protobuf.version>4.36.2</protobuf.version>
    <!-- 3.3.1 stores the initial members, and refuses a restart with other roles: see RaftMember.start before upgrading. -->
    <ratis.version>3.3.0</ratis.version>
    <ratis-thirdparty.version>1.1.2</ratis-thirdparty.version>
    <rocksdb.version>11.14.0</rocksdb.version>
    <s3proxy.version>4.4.0</s3proxy.version>
    <selenium.version>4.55.0</selenium.version>
    <slf4j.version>2.0.20</slf4j.version>
    <!-- Jackson asks for 3.0.1, which fails on an emoji at the end of its buffer. -->
    <snakeyaml-engine.version>3.2</snakeyaml-engine.version>
    <spring-boot.version>4.2.1</spring-boot.version>
    <testcontainers.version>2.0.5</testcontainers.version>
    <xz.version>1.13</xz.version>
    <standardwebhooks.version>1.3.0</standardwebhooks.version>

    <!--
      The oldest Protocol Buffers that an application may have beside the client: generated code runs on newer ones, and
      refuses older ones.
    -->
    <protoc.version>4.33.2</protoc.version>
    <!-- Likewise the oldest gRPC that an application may have. -->
    <protoc-gen-grpc.version>1.83.0</protoc-gen-grpc.version>

    <google-java-format.version>2.0.0</google-java-format.version>

    <!-- The tags of the tests that run; each other tier has a profile below. See docs/testing.md. -->
    <varve.test.tags>!(integration | extended | system | faults | kubernetes | lint) | smoke</varve.test.tags>
    <varve.browser.engines>chromium,webkit</varve.browser.engines>
    <!--
      How many test classes of a module run at the same time. They share one JVM, because each further one would load and
      compile the same classes again.
    -->
    <varve.test.threads>1</varve.test.threads>
    <varve.test.parallel>true</varve.test.parallel>
    <!-- One test's limit; a hang is a failure with a stack, not a build that never ends. -->
    <varve.test.timeout>3 m</varve.test.timeout>
    <!-- Tests run for a short time: compiling little and collecting simply halves the processor time of most. Their
         classes are not verified; those of the nodes that run as processes are. -->
    <varve.test.jit>-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=240m -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages</varve.test.jit>
    <!-- The directory for the output of tests; empty leaves it on the console. -->
    <varve.test.logs>${project.build.directory}/test-logs</varve.test.logs>
    <!-- Whether to print only each module's failures and totals, and no lines per class. -->
    <varve.test.quiet>true</varve.test.quiet>
    <!-- RocksDB is native code and Netty uses Unsafe: without these flags, every JVM warns of both. -->
    <varve.test.jdkArgs>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</varve.test.jdkArgs>
    <!-- The tests' temporary directory. CI moves it into memory for the tiers that test no disk faults. -->
    <varve.test.tmpdir>${java.io.tmpdir}</varve.test.tmpdir>
    <varve.test.tmpdirArg>"-Djava.io.tmpdir=${varve.test.tmpdir}"</varve.test.tmpdirArg>
    <!-- Set by the profile coverage. -->
    <varve.test.agent/>
    <!-- Extra JVM flags for tests (debuggers, profilers). -->
    <varve.test.jvmArgs/>
    <!-- A Python with the newest libraries, for the system tier. -->
    <varve.python.newest/>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-statemachine</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-node</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-mvstore</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-transport</artifactId>
        <version>${project.version}</version>
        <type>pom</type>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-testkit-junit</artifactId>
        <version>${project.version}</version>
        <type>pom</type>
      </dependency>

      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-gateway-http</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-test-logging</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-backup</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-demo</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-cli</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-test-support</artifactId>
        <version>${project.version}</version>
      </dependency>

      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.micrometer</groupId>
        <artifactId>micrometer-bom</artifactId>
        <version>${micrometer.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>tools.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson-2.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>

      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-common</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-server-api</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-grpc</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-client</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-metrics-default</artifactId>
        <version>${ratis.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.ratis</groupId>
        <artifactId>ratis-thirdparty-misc</artifactId>
        <version>${ratis-thirdparty.version}</version>
      </dependency>
      <dependency>
        <groupId>org.rocksdb</groupId>
        <artifactId>rocksdbjni</artifactId>
        <version>${rocksdb.version}</version>
      </dependency>
      <dependency>
        <groupId>com.github.ben-manes.caffeine</groupId>
        <artifactId>caffeine</artifactId>
        <version>${caffeine.version}</version>
      </dependency>
      <dependency>
        <groupId>com.linecorp.armeria</groupId>
        <artifactId>armeria</artifactId>
        <version>${armeria.version}</version>
        <exclusions>
          <!-- Native code for an encoding that the gateway neither accepts nor sends. -->
          <exclusion>
            <groupId>com.aayushatharva.brotli4j</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.conscrypt</groupId>
        <artifactId>conscrypt-openjdk-uber</artifactId>
        <version>${conscrypt.version}</version>
      </dependency>
      <dependency>
        <groupId>com.nimbusds</groupId>
        <artifactId>nimbus-jose-jwt</artifactId>
        <version>${nimbus.version}</version>
      </dependency>
      <dependency>
        <groupId>io.dropwizard.metrics</groupId>
        <artifactId>metrics-core</artifactId>
        <version>${metrics.version}</version>
      </dependency>
      <!-- @AutoBuilder, for the servers' configuration records. Compile time only. -->
      <dependency>
        <groupId>com.google.auto.value</groupId>
        <artifactId>auto-value-annotations</artifactId>
        <version>${auto-value.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <!-- The file store of the local buffer. Only client/java/mvstore may depend on it. -->
      <dependency>
        <groupId>com.h2database</groupId>
        <artifactId>h2-mvstore</artifactId>
        <version>${h2.version}</version>
      </dependency>
      <!-- Databases for tests of projections. -->
      <dependency>
        <groupId>com.h2database</groupId>
        <artifactId>h2</artifactId>
        <version>${h2.version}</version>
      </dependency>
      <dependency>
        <groupId>com.zaxxer</groupId>
        <artifactId>HikariCP</artifactId>
        <version>${hikari.version}</version>
      </dependency>
      <dependency>
        <groupId>org.mariadb.jdbc</groupId>
        <artifactId>mariadb-java-client</artifactId>
        <version>${mariadb.version}</version>
      </dependency>
      <dependency>
        <groupId>org.xerial</groupId>
        <artifactId>sqlite-jdbc</artifactId>
        <version>${sqlite.version}</version>
      </dependency>
      <dependency>
        <groupId>org.postgresql</groupId>
        <artifactId>postgresql</artifactId>
        <version>${postgresql.version}</version>
        <exclusions>
          <!-- Annotations only. -->
          <exclusion>
            <groupId>org.checkerframework</groupId>
            <artifactId>checker-qual</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <!-- The pattern syntax and Unicode tables of schemas that were registered at format level 4. -->
      <dependency>
        <groupId>com.google.re2j</groupId>
        <artifactId>re2j</artifactId>
        <version>${re2j.version}</version>
      </dependency>
      <!-- Unicode properties and case folding for the patterns of schemas, the same on every JDK. -->
      <dependency>
        <groupId>com.ibm.icu</groupId>
        <artifactId>icu4j</artifactId>
        <version>${icu4j.version}</version>
      </dependency>
      <!-- Holds events against their schemas, and in tests the gateway's answers against its OpenAPI document. -->
      <dependency>
        <groupId>com.networknt</groupId>
        <artifactId>json-schema-validator</artifactId>
        <version>${json-schema-validator.version}</version>
        <exclusions>
          <!-- Schemas in YAML are none of ours. -->
          <exclusion>
            <groupId>tools.jackson.dataformat</groupId>
            <artifactId>jackson-dataformat-yaml</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.snakeyaml</groupId>
        <artifactId>snakeyaml-engine</artifactId>
        <version>${snakeyaml-engine.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>jul-to-slf4j</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <!-- Otherwise Spring Boot's BOM gives the examples another version of this half. -->
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-core</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>net.logstash.logback</groupId>
        <artifactId>logstash-logback-encoder</artifactId>
        <version>${logstash-logback-encoder.version}</version>
      </dependency>

      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>${awaitility.version}</version>
      </dependency>
      <dependency>
        <groupId>org.openjdk.jmh</groupId>
        <artifactId>jmh-core</artifactId>
        <version>${jmh.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>org.seleniumhq.selenium</groupId>
        <artifactId>selenium-chrome-driver</artifactId>
        <version>${selenium.version}</version>
      </dependency>
      <dependency>
        <groupId>com.launchdarkly</groupId>
        <artifactId>okhttp-eventsource</artifactId>
        <version>${okhttp-eventsource.version}</version>
        <exclusions>
          <!-- Part of kotlin-stdlib by now. -->
          <exclusion>
            <groupId>org.jetbrains.kotlin</groupId>
            <artifactId>kotlin-stdlib-common</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.testcontainers</groupId>
        <artifactId>testcontainers</artifactId>
        <version>${testcontainers.version}</version>
      </dependency>
      <dependency>
        <groupId>org.apache.commons</groupId>
        <artifactId>commons-compress</artifactId>
        <version>${commons-compress.version}</version>
      </dependency>
      <dependency>
        <groupId>org.tukaani</groupId>
        <artifactId>xz</artifactId>
        <version>${xz.version}</version>
      </dependency>
      <dependency>
        <groupId>com.standardwebhooks</groupId>
        <artifactId>standardwebhooks</artifactId>
        <version>${standardwebhooks.version}</version>
      </dependency>

      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>s3</artifactId>
        <version>${aws-sdk.version}</version>
        <exclusions>
          <!-- Java's own HTTP client does. -->
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>apache-client</artifactId>
          </exclusion>
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>apache5-client</artifactId>
          </exclusion>
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>netty-nio-client</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>sts</artifactId>
        <version>${aws-sdk.version}</version>
        <exclusions>
          <!-- Java's own HTTP client does. -->
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>apache-client</artifactId>
          </exclusion>
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>apache5-client</artifactId>
          </exclusion>
          <exclusion>
            <groupId>software.amazon.awssdk</groupId>
            <artifactId>netty-nio-client</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>url-connection-client</artifactId>
        <version>${aws-sdk.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.crypto.tink</groupId>
        <artifactId>tink</artifactId>
        <version>${tink.version}</version>
      </dependency>
      <dependency>
        <groupId>org.gaul</groupId>
        <artifactId>s3proxy</artifactId>
        <version>${s3proxy.version}</version>
        <exclusions>
          <!-- Clients of other stores. -->
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>

      <!-- Kubernetes' own models, generated from its API's definition. -->
      <dependency>
        <groupId>io.kubernetes</groupId>
        <artifactId>client-java-api</artifactId>
        <version>${kubernetes.version}</version>
        <exclusions>
          <exclusion>
            <groupId>org.apache.commons</groupId>
            <artifactId>commons-lang3</artifactId>
          </exclusion>
          <exclusion>
            <groupId>org.jetbrains</groupId>
            <artifactId>annotations</artifactId>
          </exclusion>
        </exclusions>
      </dependency>

      <!-- ServiceMonitor is the Prometheus Operator's, and not among them. -->
      <dependency>
        <groupId>io.fabric8</groupId>
        <artifactId>openshift-model-monitoring</artifactId>
        <version>8.0.0</version>
      </dependency>

      <!-- What s3proxy needs to keep a store in a directory. -->
      <dependency>
        <groupId>jakarta.servlet</groupId>
        <artifactId>jakarta.servlet-api</artifactId>
        <version>6.1.0</version>
      </dependency>

      <!-- Pins that make the versions above converge. -->
      <dependency>
        <groupId>org.jetbrains.kotlin</groupId>
        <artifactId>kotlin-stdlib</artifactId>
        <version>2.5.0</version>
      </dependency>
      <dependency>
        <groupId>com.google.errorprone</groupId>
        <artifactId>error_prone_annotations</artifactId>
        <version>2.54.0</version>
      </dependency>
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>33.8.0-jre</version>
      </dependency>
      <dependency>
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>2.15.0</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <!-- What programs print as their release. -->
          <configuration>
            <archive>
              <manifest>
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
              </manifest>
            </archive>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <!-- The newest for which plexus-compiler-javac-errorprone exists: see the profile lint. -->
          <version>3.15.0</version>
          <configuration>
            <parameters>true</parameters>
            <compilerArgs>
              <!-- Otherwise each concatenation generates code when it first runs, which slows every start. -->
              <arg>-XDstringConcat=inline</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <trimStackTrace>false</trimStackTrace>
            <statelessTestsetInfoReporter>
              <disable>${varve.test.quiet}</disable>
            </statelessTestsetInfoReporter>
            <groups>${varve.test.tags}</groups>
            <runOrder>alphabetical</runOrder>
            <systemPropertyVariables>
              <varve.version>${project.version}</varve.version>
              <varve.test.logs>${varve.test.logs}</varve.test.logs>
              <varve.python.newest>${varve.python.newest}</varve.python.newest>
              <varve.browser.engines>${varve.browser.engines}</varve.browser.engines>
            </systemPropertyVariables>
            <properties>
              <!-- Each test gets a plain thread. JUnit's own belong to a ForkJoinPool, on which commands behave differently. -->
              <configurationParameters>
                junit.jupiter.execution.parallel.enabled = ${varve.test.parallel}
                junit.jupiter.execution.parallel.mode.classes.default = concurrent
                junit.jupiter.execution.parallel.config.strategy = fixed
                junit.jupiter.execution.parallel.config.fixed.parallelism = ${varve.test.threads}
                junit.jupiter.execution.timeout.default = ${varve.test.timeout}
                junit.jupiter.execution.timeout.thread.mode.default = separate_thread
                junit.jupiter.execution.timeout.mode = disabled_on_debug
                junit.jupiter.testclass.order.default = org.junit.jupiter.api.ClassOrderer$OrderAnnotation
              </configurationParameters>
            </properties>
            <!-- Ratis's followers take their leader's entries on the common pool: tests whose tasks block there must leave
                 threads to the nodes in the same process. The heap starts large, because a full collection stops all
                 nodes in the process for long enough to cause elections. -->
            <argLine>-Xms2g -Xmx4g -Xmn192m -Djava.util.concurrent.ForkJoinPool.common.parallelism=64 ${varve.test.jit} ${varve.test.jdkArgs} ${varve.test.tmpdirArg} @{varve.test.agent} ${varve.test.jvmArgs}</argLine>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-antrun-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>3.6.2</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-assembly-plugin</artifactId>
          <version>3.8.0</version>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>5.1.14</version>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>enforce</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>[25,)</version>
                </requireJavaVersion>
                <requireMavenVersion>
                  <version>[3.10,)</version>
                </requireMavenVersion>
                <dependencyConvergence/>
                <banDuplicatePomDependencyVersions/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <java>
            <googleJavaFormat>
              <version>${google-java-format.version}</version>
            </googleJavaFormat>
            <removeUnusedImports/>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The slow tests that need only a JDK and Maven. -->
      <id>integration</id>
      <properties>
        <varve.test.tags>integration &amp; !(extended | system | faults | smoke)</varve.test.tags>
      </properties>
    </profile>
    <profile>
      <!-- Further seeds, sizes and variants of the quick and integration tests. CI runs them nightly. -->
      <id>extended</id>
      <properties>
        <varve.test.tags>extended &amp; !(system | faults)</varve.test.tags>
        <varve.test.timeout>10 m</varve.test.timeout>
      </properties>
    </profile>
    <profile>
      <!-- The tests that need other programs: browsers, proxies, npm, PostgreSQL, Docker. -->
      <id>system</id>
      <properties>
        <varve.test.tags>system</varve.test.tags>
        <varve.test.timeout>10 m</varve.test.timeout>
      </properties>
    </profile>
    <profile>
      <!-- The tests of clusters under faults. They need Linux and root. -->
      <id>faults</id>
      <properties>
        <varve.test.tags>faults</varve.test.tags>
        <varve.test.timeout>10 m</varve.test.timeout>
      </properties>
    </profile>
    <profile>
      <!-- The manual's pages on a Kubernetes that you name: docs/testing.md. -->
      <id>kubernetes</id>
      <properties>
        <varve.test.tags>kubernetes</varve.test.tags>
        <varve.test.timeout>60 m</varve.test.timeout>
      </properties>
    </profile>
    <profile>
      <!-- The few tests of the tiers "system" and "faults" that CI runs. -->
      <id>sample</id>
      <properties>
        <varve.test.tags>sample</varve.test.tags>
        <varve.browser.engines>chromium</varve.browser.engines>
        <varve.test.timeout>10 m</varve.test.timeout>
        <!-- Only the system tier needs a second Python. -->
        <varve.python.newest>/usr/bin/python3</varve.python.newest>
      </properties>
    </profile>
    <profile>
      <!-- A test that is named with -Dtest runs whatever its tier, and prints to the console. -->
      <id>named-tests</id>
      <activation>
        <property>
          <name>test</name>
        </property>
      </activation>
      <properties>
        <varve.test.tags/>
        <varve.test.logs/>
        <varve.test.quiet>false</varve.test.quiet>
        <varve.test.timeout>10 m</varve.test.timeout>
      </properties>
    </profile>
    <profile>
      <!-- The long forms of the fault tests. -->
      <id>long-faults</id>
      <activation>
        <property>
          <name>varve.faults.long</name>
          <value>true</value>
        </property>
      </activation>
      <properties>
        <varve.test.timeout>60 m</varve.test.timeout>
      </properties>
    </profile>
    <profile>
      <!-- Adds jars with sources and Javadoc to every published module. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <configuration>
              <skipSource>${maven.deploy.skip}</skipSource>
            </configuration>
            <executions>
              <execution>
                <goals>
                  <goal>jar-no-fork</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <configuration>
              <skip>${maven.deploy.skip}</skip>
              <doclint>all,-missing</doclint>
              <excludePackageNames>io.varve.client.internal,io.varve.client.internal.*</excludePackageNames>
              <detectOfflineLinks>false</detectOfflineLinks>
              <quiet>true</quiet>
            </configuration>
            <executions>
              <execution>
                <goals>
                  <goal>jar</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Measures coverage in the tests' own JVMs. deploy/pom.xml writes the report. -->
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>0.8.16</version>
            <executions>
              <execution>
                <goals>
                  <goal>prepare-agent</goal>
                </goals>
                <configuration>
                  <propertyName>varve.test.agent</propertyName>
                  <includes>io.varve.*</includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- The formatter, Error Prone, unused dependencies and the rules for JavaScript; a warning fails. mvn -B test -Plint -->
      <id>lint</id>
      <modules>
        <!-- Only a benchmark needs it, and builds it itself: other builds are spared its libraries. -->
        <module>benchmarks/peers</module>
      </modules>
      <properties>
        <varve.test.tags>lint</varve.test.tags>
        <!-- CI runs this profile at a low priority. -->
        <varve.test.timeout>30 m</varve.test.timeout>
        <skipTests>true</skipTests>
      </properties>
      <build>
        <!-- Classes that another build has compiled would count as checked. -->
        <directory>${project.basedir}/target/lint</directory>
        <plugins>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>format-check</id>
                <phase>validate</phase>
                <goals>
                  <goal>check</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>unused-dependencies</id>
                <phase>process-test-classes</phase>
                <goals>
                  <goal>analyze-only</goal>
                </goals>
                <configuration>
                  <failOnWarning>true</failOnWarning>
                  <ignoreUnusedRuntime>true</ignoreUnusedRuntime>
                  <ignoreAllNonTestScoped>true</ignoreAllNonTestScoped>
                  <ignoredUsedUndeclaredDependencies>*</ignoredUsedUndeclaredDependencies>
                  <ignoredUnusedDeclaredDependencies>
                    <!-- Declared for all modules. -->
                    <artifact>org.jspecify</artifact>
                    <artifact>org.assertj</artifact>
                    <artifact>org.junit.jupiter:junit-jupiter</artifact>
                    <!-- These only bring others. -->
                    <artifact>::pom</artifact>
                    <artifact>:*spring-boot-starter*</artifact>
                    <!-- Loaded at run time: by JDBC, JUnit, gRPC, Pekko, s3proxy, and the tests' Browser, GatewaySite and CliNodes. -->
                    <artifact>:varve-testkit</artifact>
                    <artifact>:varve-cli</artifact>
                    <artifact>:selenium-chrome-driver</artifact>
                    <artifact>:h2</artifact>
                    <artifact>:mariadb-java-client</artifact>
                    <artifact>:postgresql</artifact>
                    <artifact>:pekko-persistence-jdbc_2.13</artifact>
                    <artifact>:varve-test-logging</artifact>
                    <artifact>:protobuf-java-util</artifact>
                    <artifact>:grpc-netty-shaded</artifact>
                    <artifact>:grpc-protobuf</artifact>
                    <artifact>:jakarta.servlet-api</artifact>
                    <artifact>:jackson-dataformat-xml</artifact>
                    <!-- Declared for its version. -->
                    <artifact>:jackson-annotations</artifact>
                  </ignoredUnusedDeclaredDependencies>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <!-- As a plugin of javac, Error Prone would be loaded and warmed up anew for each of some twenty compilations. -->
              <compilerId>javac-with-errorprone</compilerId>
              <showWarnings>true</showWarnings>
              <failOnWarning>true</failOnWarning>
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-Xlint:all,-processing,-serial,-classfile,-requires-automatic</arg>
                <!-- It would inline templates of whole files. -->
                <arg>-Xep:InlineFormatString:OFF</arg>
                <arg>-XepDisableWarningsInGeneratedCode</arg>
                <arg>-XepExcludedPaths:.*/target/lint/generated-.*</arg>
              </compilerArgs>
            </configuration>
            <dependencies>
              <dependency>
                <groupId>org.codehaus.plexus</groupId>
                <artifactId>plexus-compiler-javac-errorprone</artifactId>
                <!-- That of plexus-compiler in this version of the plugin. -->
                <version>2.16.2</version>
              </dependency>
              <dependency>
                <groupId>com.google.errorprone</groupId>
                <artifactId>error_prone_core</artifactId>
                <version>${errorprone.version}</version>
              </dependency>
            </dependencies>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
