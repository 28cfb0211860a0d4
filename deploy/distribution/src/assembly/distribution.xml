<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <!-- What a distribution holds: the launcher, a directory of jars, and in that the native libraries that they hold for Linux. -->
  <id>distribution</id>
  <formats>
    <format>dir</format>
  </formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <files>
    <file>
      <source>${project.basedir}/../../varve</source>
      <outputDirectory>/</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <!-- Not generated: no POM says what a jar shades or links. ThirdPartyListTest compares it with lib. -->
    <file>
      <source>${project.basedir}/src/assembly/THIRD-PARTY.txt</source>
      <outputDirectory>/</outputDirectory>
      <fileMode>0644</fileMode>
    </file>
  </files>
  <fileSets>
    <fileSet>
      <directory>${project.build.directory}/native</directory>
      <outputDirectory>lib/native</outputDirectory>
    </fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <scope>runtime</scope>
      <useProjectArtifact>false</useProjectArtifact>
      <!-- varve-transport: what it names is here, itself it is nothing. -->
      <excludes>
        <exclude>*:*:pom:*</exclude>
      </excludes>
    </dependencySet>
  </dependencySets>
</assembly>
