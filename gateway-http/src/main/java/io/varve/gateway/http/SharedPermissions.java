package io.varve.gateway.http;

import java.util.List;

/** A caller's grants, plus its shares in one log. These add sources, but no logs, types or tags. */
record SharedPermissions(Permissions grants, List<HeldShares> shares) implements Permissions {
  @Override
  public boolean mayRead(String source) {
    return grants.mayRead(source) || shares.stream().anyMatch(held -> held.read().covers(source));
  }

  @Override
  public boolean mayReadPrefix(String prefix) {
    return grants.mayReadPrefix(prefix)
        || shares.stream().anyMatch(held -> held.read().covers(prefix));
  }

  @Override
  public boolean mayAppend(String source) {
    return grants.mayAppend(source)
        || shares.stream().anyMatch(held -> held.append().covers(source));
  }

  @Override
  public boolean mayReadEverything() {
    return grants.mayReadEverything();
  }

  @Override
  public List<String> appendTypes() {
    return grants.appendTypes();
  }

  @Override
  public List<String> appendTags() {
    return grants.appendTags();
  }

  @Override
  public boolean mayIntend(String clientId) {
    return grants.mayIntend(clientId);
  }

  @Override
  public List<String> read() {
    return grants.read();
  }

  @Override
  public List<String> append() {
    return grants.append();
  }

  @Override
  public boolean mayUse(String log) {
    return grants.mayUse(log);
  }

  @Override
  public List<String> usableLogs() {
    return grants.usableLogs();
  }
}
