<configuration>
  <turboFilter class="io.varve.cli.logging.RepeatedLines"/>
  <!-- Results go to standard output; everything said about the work goes to standard error. -->
  <include resource="io/varve/cli/log-${varve.log.format:-text}.xml"/>
  <!-- Lines from java.util.logging are dropped where they arise, not after a detour. -->
  <contextListener class="ch.qos.logback.classic.jul.LevelChangePropagator"/>
  <!-- The launcher chooses by command; VARVE_LOG_LEVEL overrides it. -->
  <root level="${VARVE_LOG_LEVEL:-${varve.log.level:-WARN}}">
    <appender-ref ref="stderr"/>
  </root>
  <!-- Ratis speaks a lot of what is normal in an election. -->
  <logger name="org.apache.ratis" level="${VARVE_LOG_LEVEL:-${varve.log.ratis:-ERROR}}"/>
  <!-- A stack trace several times a second while a peer's name is unknown, which the node says once. -->
  <logger name="io.grpc.internal.ManagedChannelImpl" level="ERROR"/>
  <logger name="org.apache.ratis.thirdparty.io.grpc.internal.ManagedChannelImpl" level="ERROR"/>
</configuration>
