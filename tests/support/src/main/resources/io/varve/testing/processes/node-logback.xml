<?xml version="1.0" encoding="UTF-8"?>
<!-- How the node processes of the fault tests log: enough to explain an election or an installed
     snapshot after the fact. Without a buffer, so that nothing is missing after a SIGKILL. -->
<configuration>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <immediateFlush>true</immediateFlush>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{24} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.ratis.metrics" level="WARN"/>
  <logger name="org.apache.ratis.server.RaftServerConfigKeys" level="WARN"/>
  <logger name="org.apache.ratis.grpc.GrpcConfigKeys" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="io.grpc" level="WARN"/>
  <root level="INFO">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>
