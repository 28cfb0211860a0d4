<?xml version="1.0" encoding="UTF-8"?>
<!-- TestLogFile redirects standard error to a file. -->
<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{24} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.varve" level="${varve.log:-INHERITED}"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
