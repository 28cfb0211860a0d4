<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.varve</groupId>
    <artifactId>varve</artifactId>
    <version>0.10.0</version>
  </parent>

  <artifactId>varve-gateway-http</artifactId>
  <name>Varve: gateway</name>
  <description>HTTP and Server-Sent Events for local-first clients; the console.</description>

  <dependencies>
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-client</artifactId>
    </dependency>
    <!-- io.varve.tls and io.varve.config. -->
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-proto</artifactId>
    </dependency>
    <!-- HTTP/1.1 and HTTP/2, streaming with back-pressure. -->
    <dependency>
      <groupId>com.linecorp.armeria</groupId>
      <artifactId>armeria</artifactId>
    </dependency>
    <!-- How long the system bears with a connection that takes nothing: slow clients are slowed, not dropped. -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-classes-epoll</artifactId>
    </dependency>
    <!-- Tokens, keys and their thumbprints. -->
    <dependency>
      <groupId>com.nimbusds</groupId>
      <artifactId>nimbus-jose-jwt</artifactId>
    </dependency>
    <dependency>
      <groupId>org.conscrypt</groupId>
      <artifactId>conscrypt-openjdk-uber</artifactId>
    </dependency>
    <dependency>
      <groupId>tools.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>tools.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-yaml</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- What was read of clients' records is kept a while. -->
    <dependency>
      <groupId>com.github.ben-manes.caffeine</groupId>
      <artifactId>caffeine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dropwizard.metrics</groupId>
      <artifactId>metrics-core</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.auto.value</groupId>
      <artifactId>auto-value-annotations</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- Tests run against real nodes. -->
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.networknt</groupId>
      <artifactId>json-schema-validator</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- The pages run in a real browser. -->
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-chrome-driver</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- A client of event streams that nobody here wrote. -->
    <dependency>
      <groupId>com.launchdarkly</groupId>
      <artifactId>okhttp-eventsource</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-test-logging</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-sdk-testing</artifactId>
      <version>${opentelemetry.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <properties>
    <!-- These tests wait for sockets and timeouts more than they compute. -->
    <varve.test.threads>5</varve.test.threads>
  </properties>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.auto.value</groupId>
                  <artifactId>auto-value</artifactId>
                  <version>${auto-value.version}</version>
                </path>
              </annotationProcessorPaths>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!--
        varve-local.js is served as one file. Its modules share that file's scope: what they import from and export to each other is
        left out, and no two of them may declare the same name.
      -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>varve-local</id>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="local" location="../client/local"/>
                <!-- The header, and the classes that others extend. -->
                <property name="first" value="index.js, store/stored-outbox.js, store/memory-store.js, replica/open-scope.js, replica/open-state.js"/>
                <concat destfile="${local}/target/varve-local.js" force="false" fixlastline="true"
                        encoding="UTF-8" outputencoding="UTF-8" eol="unix">
                  <filelist dir="${local}/src" files="${first}"/>
                  <sort>
                    <fileset dir="${local}/src" includes="**/*.js" excludes="${first}, react.js, store-contract.js"/>
                  </sort>
                  <filterchain>
                    <tokenfilter>
                      <filetokenizer/>
                      <replaceregex pattern="^(import \{[^}]*\} from '\.|/\*\* @import |export \{[^}]*\}).*\r?\n" replace="" flags="gm"/>
                    </tokenfilter>
                  </filterchain>
                </concat>
                <property name="served" location="${project.build.outputDirectory}/io/varve/gateway/static"/>
                <copy file="${local}/src/varve-local.d.ts" todir="${served}" overwrite="true"/>
                <!--
                  Drops comments and indentation. The minifiers that know private fields would add Node.js or a compiler to the build.
                  JavaScriptRulesTest checks that the program stays the same.
                -->
                <copy file="${local}/target/varve-local.js" todir="${served}" overwrite="true" encoding="UTF-8">
                  <filterchain>
                    <tokenfilter>
                      <filetokenizer/>
                      <replaceregex pattern="^ *(//[^\n]*|/\*\*.*?\*/)|/\*\* @[^\n]*?\*/ ?" replace="" flags="gms"/>
                      <replaceregex pattern="^\s+" replace="" flags="gm"/>
                    </tokenfilter>
                  </filterchain>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- The tests of the canvas and of the field example use Browser. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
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
      </dependencies>
    </profile>
    <profile>
      <!-- The rules for JavaScript are checked by this module's tests with the tag "lint". -->
      <id>lint</id>
      <properties>
        <skipTests>false</skipTests>
      </properties>
    </profile>
  </profiles>
</project>
