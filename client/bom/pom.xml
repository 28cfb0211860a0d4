<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!--
    No parent: whoever imports a BOM gets everything that it manages, and the versions of our own
    dependencies, managed in the parent, are for this build and not for theirs.
  -->
  <groupId>io.varve</groupId>
  <artifactId>varve-bom</artifactId>
  <version>0.10.0</version>
  <packaging>pom</packaging>
  <name>Varve: BOM</name>
  <description>One version for everything of Varve that an application depends on.</description>

  <dependencyManagement>
    <dependencies>
      <!-- To depend on. -->
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-pekko</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-testkit</artifactId>
        <version>${project.version}</version>
      </dependency>

      <!-- What these bring along; listed so that all of it has one version. -->
      <dependency>
        <groupId>io.varve</groupId>
        <artifactId>varve-proto</artifactId>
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
        <artifactId>varve-testkit-junit</artifactId>
        <version>${project.version}</version>
        <type>pom</type>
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
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <!-- Nothing to format here; but "mvn spotless:apply" at the root must know the name. -->
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
