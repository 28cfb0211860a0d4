<?xml version="1.0" encoding="UTF-8"?>
<!--
  Makes deploy/target/packages/varve-VERSION-linux-ARCHITECTURE.tar.gz and varve_VERSION_ARCHITECTURE.deb from deploy/target/varve.
  Run by Maven, with its properties. Of the native libraries, only those for the architecture go along, in lib/native: the jars hold those
  of every platform, 240 MB of RocksDB's alone.
-->
<project default="packages">
  <taskdef name="deb" classname="org.vafer.jdeb.ant.DebAntTask"/>

  <property name="whole" location="${varve.output}/varve"/>
  <property name="packages" location="${varve.output}/packages"/>
  <property name="parts" location="${varve.output}/packages-parts"/>
  <property name="one" location="${parts}/varve"/>

  <condition property="native" value="*linux64.so,*x86_64.so">
    <equals arg1="${varve.architecture}" arg2="amd64"/>
  </condition>
  <condition property="native" value="*linux-aarch64.so,*aarch_64.so">
    <equals arg1="${varve.architecture}" arg2="arm64"/>
  </condition>

  <!-- For Debian, 0.1.0~SNAPSHOT comes before 0.1.0, and 0.1.0-SNAPSHOT after it. -->
  <loadresource property="debian.version">
    <string value="${project.version}"/>
    <filterchain>
      <tokenfilter>
        <replacestring from="-SNAPSHOT" to="~SNAPSHOT"/>
      </tokenfilter>
    </filterchain>
  </loadresource>

  <macrodef name="without-natives">
    <attribute name="jar"/>
    <sequential>
      <zip destfile="${one}/lib/@{jar}">
        <zipfileset src="${whole}/lib/@{jar}" excludes="**/*.so,**/*.jnilib,**/*.dylib,**/*.dll"/>
      </zip>
    </sequential>
  </macrodef>

  <target name="one-platform">
    <fail unless="native" message="varve.architecture must be amd64 or arm64, not '${varve.architecture}'"/>
    <delete dir="${packages}"/>
    <delete dir="${parts}"/>
    <copy todir="${one}" preservelastmodified="true">
      <fileset dir="${whole}">
        <include name="varve"/>
        <include name="lib/*.jar"/>
        <!-- Nothing but native libraries. -->
        <exclude name="lib/*-linux-*.jar"/>
        <exclude name="lib/*-osx-*.jar"/>
        <exclude name="lib/*-windows-*.jar"/>
        <exclude name="lib/conscrypt-*.jar"/>
        <exclude name="lib/rocksdbjni-*.jar"/>
        <exclude name="lib/varve-grpc-netty-*.jar"/>
        <exclude name="lib/ratis-thirdparty-misc-*.jar"/>
      </fileset>
    </copy>
    <copy todir="${one}/lib/native" preservelastmodified="true">
      <fileset dir="${whole}/lib/native" includes="${native}"/>
    </copy>
    <without-natives jar="conscrypt-openjdk-uber-${conscrypt.version}.jar"/>
    <without-natives jar="rocksdbjni-${rocksdb.version}.jar"/>
    <without-natives jar="varve-grpc-netty-${project.version}.jar"/>
    <without-natives jar="ratis-thirdparty-misc-${ratis-thirdparty.version}.jar"/>
  </target>

  <target name="packages" depends="one-platform">
    <property name="top" value="varve-${project.version}"/>
    <!-- Alerts and messages refer to the manual's pages as docs/PAGE. -->
    <copy todir="${parts}/docs" preservelastmodified="true">
      <fileset dir="${basedir}/../../docs" includes="*.md,images/*,examples/*/README.md"/>
    </copy>
    <copy todir="${parts}/deploy" preservelastmodified="true">
      <fileset dir="${basedir}/.." includes="monitoring/alerts.yaml,monitoring/dashboard.json,compose/prometheus.yaml"/>
    </copy>
    <mkdir dir="${packages}"/>
    <tar destfile="${packages}/${top}-linux-${varve.architecture}.tar.gz" compression="gzip" longfile="posix">
      <tarfileset dir="${one}" excludes="varve" prefix="${top}"/>
      <tarfileset dir="${one}" includes="varve" prefix="${top}" filemode="755"/>
      <tarfileset dir="${whole}" includes="THIRD-PARTY.txt" prefix="${top}"/>
      <tarfileset dir="${basedir}/../.." includes="CHANGELOG.md" prefix="${top}"/>
      <tarfileset dir="${basedir}/src/packages/etc" prefix="${top}/examples"/>
      <tarfileset dir="${parts}/docs" prefix="${top}/docs"/>
      <tarfileset dir="${parts}/deploy" prefix="${top}/deploy"/>
    </tar>

    <copy todir="${parts}/debian">
      <fileset dir="${basedir}/src/packages/debian"/>
      <filterset>
        <filter token="version" value="${debian.version}"/>
        <filter token="architecture" value="${varve.architecture}"/>
      </filterset>
    </copy>
    <deb destfile="${packages}/varve_${debian.version}_${varve.architecture}.deb" control="${parts}/debian">
      <data type="directory" src="${one}" excludes="varve">
        <mapper type="perm" prefix="/usr/lib/varve"/>
      </data>
      <data type="file" src="${one}/varve">
        <mapper type="perm" prefix="/usr/lib/varve" filemode="755"/>
      </data>
      <data type="file" src="${whole}/THIRD-PARTY.txt">
        <mapper type="perm" prefix="/usr/share/doc/varve"/>
      </data>
      <data type="file" src="${basedir}/../../CHANGELOG.md">
        <mapper type="perm" prefix="/usr/share/doc/varve"/>
      </data>
      <data type="directory" src="${parts}/docs">
        <mapper type="perm" prefix="/usr/share/doc/varve/docs"/>
      </data>
      <data type="directory" src="${parts}/deploy">
        <mapper type="perm" prefix="/usr/share/doc/varve/deploy"/>
      </data>
      <link name="/usr/bin/varve" target="../lib/varve/varve"/>
      <data type="directory" src="${basedir}/src/packages/systemd">
        <mapper type="perm" prefix="/usr/lib/systemd/system"/>
      </data>
      <data type="directory" src="${basedir}/src/packages/etc">
        <mapper type="perm" prefix="/usr/lib/varve/examples"/>
      </data>
    </deb>
    <!-- For uploads to an archive. -->
    <delete>
      <fileset dir="${packages}" includes="*.changes"/>
    </delete>
  </target>
</project>
