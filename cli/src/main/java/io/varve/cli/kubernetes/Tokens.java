package io.varve.cli.kubernetes;

import io.varve.cli.kubernetes.Installation.Entry;
import io.varve.gateway.identity.SigningKeys;
import io.varve.node.security.AccessToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Creates the missing Secrets with tokens and signing keys. */
final class Tokens {
  private Tokens() {}

  static void createSigningKeys(Installation installation, Path scratch)
      throws IOException, InterruptedException {
    Entry keys = installation.secret("gateway-keys");
    if (!keys.isForeign()) {
      Path file = scratch.resolve("keys.json");
      SigningKeys.create(file);
      keepOrCreate(keys, "keys.json", Files.readString(file));
    }
  }

  /** Does nothing if the user has created the nodes' Secret, which says what tokens they accept. */
  static void createTokens(Installation installation) throws IOException, InterruptedException {
    Entry nodes = installation.secret("access");
    if (nodes.isForeign()) {
      return;
    }
    String administrator = token(installation.secret("administrator"), "VARVE_TOKEN");
    String backup = token(installation.secret("backup-access"), "VARVE_TOKEN");
    String gateway = token(installation.secret("gateway-access"), "VARVE_CLUSTER_TOKEN");
    nodes.write(
        Map.of(
            "VARVE_SECURITY_ADMINISTRATOR_HASHES", AccessToken.hashOf(administrator),
            "VARVE_SECURITY_BACKUP_HASHES", AccessToken.hashOf(backup),
            "VARVE_SECURITY_GATEWAY_TOKENS", gateway));
  }

  private static String token(Entry secret, String key) throws IOException, InterruptedException {
    return keepOrCreate(secret, key, AccessToken.newSecret());
  }

  private static String keepOrCreate(Entry secret, String key, String fresh)
      throws IOException, InterruptedException {
    Map<String, String> data = secret.data();
    String value = data.computeIfAbsent(key, _ -> fresh);
    if (!secret.isForeign()) {
      secret.write(data);
    } else if (!secret.data().containsKey(key)) {
      throw new IOException("your Secret " + secret.name() + " lacks the key " + key);
    }
    return value;
  }
}
