<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.varve</groupId>
    <artifactId>varve</artifactId>
    <version>0.10.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>varve-client</artifactId>
  <name>Varve: Java client</name>
  <description>The Java client: appends, reads, subscriptions, commands, aggregates, projections.</description>

  <dependencies>
    <!--
      What the transport needs is nobody else's business: "provided" puts it on this module's own
      class paths and on nobody's else, and varve-transport brings the same things back at run time
      only. So a user of the client compiles without gRPC and Protocol Buffers, and runs with them.
      tests/consumer proves it.
    -->
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-proto</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-transport</artifactId>
      <type>pom</type>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- Metrics of projections, registered where the application keeps its own. -->
    <dependency>
      <groupId>io.dropwizard.metrics</groupId>
      <artifactId>metrics-core</artifactId>
    </dependency>
    <!--
      What the local buffer keeps its files with. Also "provided" and brought back by
      varve-transport, so that nobody compiles against it. Not optional: 360 KB without dependencies
      of its own, so that a device adds one artifact and has everything, and a missing store never
      shows only in the field. Whoever only speaks gRPC may exclude it: nothing outside
      io.varve.client.localfirst loads it.
    -->
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-mvstore</artifactId>
      <scope>provided</scope>
    </dependency>
    <!-- Tests run against a real node; the node knows nothing of the client. -->
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-node</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- For events with Jackson 2's annotations, which the client refuses. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Tests of transactional checkpoints run against real databases. -->
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.mariadb.jdbc</groupId>
      <artifactId>mariadb-java-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.xerial</groupId>
      <artifactId>sqlite-jdbc</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-test-logging</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-api</artifactId>
      <version>${opentelemetry.version}</version>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-sdk-testing</artifactId>
      <version>${opentelemetry.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <properties>
    <varve.test.threads>5</varve.test.threads>
  </properties>

  <profiles>
    <profile>
      <!-- With -Dtest, this would repeat the named tests instead. -->
      <id>oldest-jackson</id>
      <activation>
        <property>
          <name>!test</name>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>oldest-jackson</id>
                <goals>
                  <goal>test</goal>
                </goals>
                <configuration>
                  <includes>
                    <include>**/StoredJsonTest.java</include>
                    <include>**/Jackson2CheckTest.java</include>
                  </includes>
                  <reportNameSuffix>oldest-jackson</reportNameSuffix>
                  <classpathDependencyExcludes>
                    <exclude>tools.jackson.core:*</exclude>
                  </classpathDependencyExcludes>
                  <additionalClasspathDependencies>
                    <dependency>
                      <groupId>tools.jackson.core</groupId>
                      <artifactId>jackson-databind</artifactId>
                      <version>${jackson-oldest.version}</version>
                      <exclusions>
                        <exclusion>
                          <groupId>com.fasterxml.jackson.core</groupId>
                          <artifactId>jackson-annotations</artifactId>
                        </exclusion>
                      </exclusions>
                    </dependency>
                  </additionalClasspathDependencies>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- A build without tests does not build what only tests need. -->
      <id>tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.varve</groupId>
          <artifactId>varve-test-support</artifactId>
          <scope>test</scope>
        </dependency>
        <!-- The simulated nodes. -->
        <dependency>
          <groupId>io.varve</groupId>
          <artifactId>varve-node</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
