<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.varve</groupId>
    <artifactId>varve</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>varve-deploy</artifactId>
  <name>Varve: launcher</name>
  <description>The varve launcher and command line, and the tests of whole clusters.</description>

  <dependencies>
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-node</artifactId>
    </dependency>
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-gateway-http</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>org.hdrhistogram</groupId>
      <artifactId>HdrHistogram</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <!-- varve import. -->
    <dependency>
      <groupId>com.fasterxml.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-csv</artifactId>
    </dependency>
    <!-- varve backup s3://. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>s3</artifactId>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>url-connection-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- gRPC and Ratis's own copy of it log through java.util.logging. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>jul-to-slf4j</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <!-- VARVE_LOG_FORMAT=json. -->
    <dependency>
      <groupId>net.logstash.logback</groupId>
      <artifactId>logstash-logback-encoder</artifactId>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- FreePorts. -->
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- What a projection is held against the log in. -->
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- The S3-compatible store that backups are tested with. -->
    <dependency>
      <groupId>org.gaul</groupId>
      <artifactId>s3proxy</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>jakarta.servlet</groupId>
      <artifactId>jakarta.servlet-api</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>tools.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-xml</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.kubernetes</groupId>
      <artifactId>client-java-api</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>openshift-model-monitoring</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Eventually. -->
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-node</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <properties>
    <!-- At most two of them have a cluster of processes: see Clusters. -->
    <varve.test.threads>4</varve.test.threads>
    <varve.faults.long>false</varve.faults.long>
    <!-- Of the tests of whole clusters under faults, those that cost most are left to the profile, which runs
         all of them long; docs/testing.md says how to run all of them short. -->
    <varve.test.excludedGroups>heavy</varve.test.excludedGroups>

    <!-- The machines that the .deb and the .tar.gz are for, in Debian's words: amd64 or arm64. -->
    <varve.architecture>amd64</varve.architecture>
    <!-- The launcher's own build needs neither. -->
    <varve.packages.skip>false</varve.packages.skip>
  </properties>

  <build>
    <plugins>
      <!-- Jars of an earlier build must not stay on the class path beside newer versions. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <id>clean-distribution</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>clean</goal>
            </goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${project.build.directory}/varve/lib</directory>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- What is loaded from lib/native needs no copy in a temporary directory, which a killed process would leave there. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>native-libraries</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>unpack-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <includeArtifactIds>rocksdbjni,netty-transport-native-epoll,netty-tcnative-boringssl-static,grpc-netty-shaded,ratis-thirdparty-misc,native-linux-x86_64,native-linux-aarch64</includeArtifactIds>
              <includes>**/*linux64.so,**/*linux-aarch64.so,**/*x86_64.so,**/*aarch_64.so,**/libbrotli.so</includes>
              <outputDirectory>${project.build.directory}/native</outputDirectory>
              <fileMappers>
                <org.codehaus.plexus.components.io.filemappers.FlattenFileMapper/>
              </fileMappers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- target/varve: what the launcher at the root runs, and what a distribution is. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>src/assembly/distribution.xml</descriptor>
              </descriptors>
              <finalName>varve</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <!-- The file mode above matters; the rest of the tree needs no owner or time. -->
              <ignoreDirFormatExtensions>true</ignoreDirFormatExtensions>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- target/packages: a .tar.gz and a .deb. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution>
            <id>packages</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <skip>${varve.packages.skip}</skip>
              <target>
                <ant antfile="src/packages/build.xml"/>
              </target>
            </configuration>
          </execution>
        </executions>
        <dependencies>
          <dependency>
            <groupId>org.vafer</groupId>
            <artifactId>jdeb</artifactId>
            <version>1.15</version>
          </dependency>
        </dependencies>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <excludedGroups>${varve.test.excludedGroups}</excludedGroups>
          <systemPropertyVariables>
            <varve.faults.long>${varve.faults.long}</varve.faults.long>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <!-- What needs the whole distribution: *IT, after it has been put together. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution-tests</id>
            <goals>
              <goal>integration-test</goal>
              <goal>verify</goal>
            </goals>
          </execution>
        </executions>
        <configuration>
          <!-- Six nodes that start at once on two cores elect one leader after the other. -->
          <forkCount>1</forkCount>
          <excludedGroups>${varve.test.excludedGroups}</excludedGroups>
          <argLine>${varve.test.jit}</argLine>
          <systemPropertyVariables>
            <varve.version>${project.version}</varve.version>
            <junit.jupiter.execution.timeout.testable.method.default>${varve.test.timeout}</junit.jupiter.execution.timeout.testable.method.default>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Packages are for machines like the one that makes them, unless -Dvarve.architecture says otherwise. -->
      <id>arm64</id>
      <activation>
        <os>
          <arch>aarch64</arch>
        </os>
      </activation>
      <properties>
        <varve.architecture>arm64</varve.architecture>
      </properties>
    </profile>
    <profile>
      <!-- Whole-cluster fault tests only, for as long as docs/testing.md says. -->
      <id>faults</id>
      <properties>
        <varve.test.timeout>60 m</varve.test.timeout>
        <varve.test.threads>2</varve.test.threads>
        <varve.faults.long>true</varve.faults.long>
        <varve.test.excludedGroups>none</varve.test.excludedGroups>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-surefire-plugin</artifactId>
            <configuration>
              <groups>faults</groups>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
