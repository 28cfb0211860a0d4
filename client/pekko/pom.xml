<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.varve</groupId>
    <artifactId>varve</artifactId>
    <version>0.8.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>varve-pekko</artifactId>
  <name>Varve: Pekko Persistence plugin</name>
  <description>A journal, a snapshot store and queries for Apache Pekko.</description>

  <properties>
    <!-- That of Pekko's serializer, which applications get. -->
    <jackson.version>2.21.6</jackson.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.apache.pekko</groupId>
        <artifactId>pekko-bom_2.13</artifactId>
        <version>${pekko.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <!-- Pins that make the versions converge. -->
      <dependency>
        <groupId>org.scala-lang</groupId>
        <artifactId>scala-library</artifactId>
        <version>2.13.18</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-client</artifactId>
      <exclusions>
        <!-- Pekko's serializer chooses the version, because its Scala module refuses any other. -->
        <exclusion>
          <groupId>com.fasterxml.jackson.core</groupId>
          <artifactId>*</artifactId>
        </exclusion>
        <exclusion>
          <groupId>com.fasterxml.jackson.datatype</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence_2.13</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence-query_2.13</artifactId>
    </dependency>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-serialization-jackson_2.13</artifactId>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- A build without tests does not build what only tests need. -->
      <id>tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <properties>
        <!-- With one thread JUnit would still run a second class while the first waits. -->
        <varve.test.parallel>false</varve.test.parallel>
      </properties>
      <dependencies>
        <dependency>
          <groupId>io.varve</groupId>
          <artifactId>varve-cli</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.varve</groupId>
          <artifactId>varve-cli</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.varve</groupId>
          <artifactId>varve-test-support</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>io.varve</groupId>
          <artifactId>varve-test-logging</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.apache.pekko</groupId>
          <artifactId>pekko-persistence-tck_2.13</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.apache.pekko</groupId>
          <artifactId>pekko-persistence-typed_2.13</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.apache.pekko</groupId>
          <artifactId>pekko-projection-eventsourced_2.13</artifactId>
          <version>${pekko-projection.version}</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>org.apache.pekko</groupId>
          <artifactId>pekko-projection-jdbc_2.13</artifactId>
          <version>${pekko-projection.version}</version>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>com.h2database</groupId>
          <artifactId>h2</artifactId>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
