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

  <artifactId>varve-transport</artifactId>
  <packaging>pom</packaging>
  <name>Varve: the client's transport</name>
  <description>What the Java client needs at run time and its users need not see: gRPC, Protocol Buffers, the local buffer's file store.</description>

  <dependencies>
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-proto</artifactId>
    </dependency>
    <!-- With a Netty of its own: the one that an application manages may be another version. -->
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty-shaded</artifactId>
    </dependency>
    <!--
      What gRPC asks for in older versions, or for Android. Named here, so that a project without a
      list of versions gets those that were tested.
    -->
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
    </dependency>
    <!-- What the local buffer keeps its files with. -->
    <dependency>
      <groupId>io.varve</groupId>
      <artifactId>varve-mvstore</artifactId>
    </dependency>
  </dependencies>
</project>
