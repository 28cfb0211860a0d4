<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.varve</groupId>
    <artifactId>varve</artifactId>
    <version>0.10.0</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <!--
    h2-mvstore and the H2 database contain the same classes, so Maven cannot choose one version of them. An application's H2 fails
    if another version of h2-mvstore precedes it on the class path.
  -->
  <artifactId>varve-mvstore</artifactId>
  <name>Varve: the local buffer's file store</name>
  <description>H2 MVStore ${h2.version}, relocated to io.varve.shaded.h2. Internal to the Java client.</description>

  <properties>
    <varve.relocated.jar>${project.build.directory}/relocated.jar</varve.relocated.jar>
  </properties>

  <dependencies>
    <!-- Optional, so that applications do not get the unshaded jar too. -->
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2-mvstore</artifactId>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
  </dependencies>

  <!-- Shades early and unpacks the result, because "mvn compile" and "mvn test" give other modules only target/classes. -->
  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>generate-resources</phase>
            <goals>
              <goal>shade</goal>
            </goals>
          </execution>
        </executions>
        <configuration>
          <outputFile>${varve.relocated.jar}</outputFile>
          <createDependencyReducedPom>false</createDependencyReducedPom>
          <artifactSet>
            <includes>
              <include>com.h2database:h2-mvstore</include>
            </includes>
            <!-- This module's own jar does not exist yet. -->
            <excludes>
              <exclude>io.varve:varve-mvstore</exclude>
            </excludes>
          </artifactSet>
          <relocations>
            <relocation>
              <pattern>org.h2</pattern>
              <shadedPattern>io.varve.shaded.h2</shadedPattern>
            </relocation>
          </relocations>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${project.build.outputDirectory}/io"/>
                <!-- META-INF has only H2's manifest, and a class for Java 21 that MVStore does not use. -->
                <unzip src="${varve.relocated.jar}" dest="${project.build.outputDirectory}">
                  <patternset includes="io/**"/>
                </unzip>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <!-- The unpacked classes have old timestamps, so the jar would look up to date after an upgrade of H2. -->
          <forceCreation>true</forceCreation>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
