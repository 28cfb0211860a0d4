package io.varve.cli.doctor;

import com.sun.management.UnixOperatingSystemMXBean;
import io.varve.config.ConfigException;
import io.varve.config.MemoryBudget;
import io.varve.node.memory.ProcessMemory;
import io.varve.node.memory.ServerKind;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Checks this machine's Java version, memory and open-file limit. */
public final class MachineCheckup {

  static final String MORE_FILES =
      "raise the open file limit to at least 65536: LimitNOFILE= in a systemd unit, or ulimit -n";

  private static final long MIN_FILES = 4_096;

  private MachineCheckup() {}

  /** Returns the findings, based on this process's limits. */
  public static List<Finding> of(Map<String, String> environment) {
    List<Finding> findings = new ArrayList<>();
    findings.add(
        Finding.ok(
            "java", "", "Java " + Runtime.version() + " in " + System.getProperty("java.home")));
    findings.add(memory(environment));
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      long files = unix.getMaxFileDescriptorCount();
      String seen = "this shell's open file limit is " + files;
      findings.add(
          files < MIN_FILES
              ? Finding.warning("open-files", "", seen, MORE_FILES)
              : Finding.ok("open-files", "", seen));
    }
    return findings;
  }

  private static Finding memory(Map<String, String> environment) {
    try {
      long limit = ProcessMemory.limit(ServerKind.NODE, environment);
      return Finding.ok("memory", "", "a node here would use " + MemoryBudget.ofNode(limit));
    } catch (ConfigException e) {
      // No problem: this may be a gateway's or an operator's machine.
      return Finding.warning(
          "memory", "", String.valueOf(e.getMessage()), "see docs/configuration.md#memory");
    }
  }
}
