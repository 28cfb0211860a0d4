package io.varve.tls;

import java.net.Socket;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedDeque;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * A key manager whose certificate and key are reloaded for new connections when their files change.
 * Thread-safe.
 */
public final class ReloadingKeyManager extends X509ExtendedKeyManager {
  private record Pair(String alias, List<X509Certificate> chain, PrivateKey key) {}

  /**
   * A handshake asks for chain and key one after the other, and the files may change in between.
   */
  private final Deque<Pair> newestTwo = new ConcurrentLinkedDeque<>();

  private final ReloadingValue<Pair> pair;

  /**
   * Reads two PEM files.
   *
   * @throws java.io.UncheckedIOException if they are not a certificate and its key; names the file
   */
  public ReloadingKeyManager(Path certificateChain, Path privateKey) {
    pair =
        new ReloadingValue<>(
            List.of(certificateChain, privateKey),
            () -> {
              List<X509Certificate> chain = Pem.certificates(certificateChain);
              Pair read =
                  new Pair(
                      UUID.randomUUID().toString(),
                      chain,
                      Pem.privateKey(privateKey, chain.get(0).getPublicKey()));
              newestTwo.addFirst(read);
              if (newestTwo.size() > 2) {
                newestTwo.removeLast();
              }
              return read;
            });
  }

  /** The leaf certificate, followed by any CA certificates in the file. */
  public List<X509Certificate> chain() {
    return pair.get().chain();
  }

  private Pair named(String alias) {
    return newestTwo.stream()
        .filter(one -> one.alias().equals(alias))
        .findFirst()
        .orElseGet(pair::get);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return named(alias).chain().toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return named(alias).key();
  }

  @Override
  public String[] getClientAliases(String keyType, Principal[] issuers) {
    return new String[] {pair.get().alias()};
  }

  @Override
  public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
    return pair.get().alias();
  }

  @Override
  public String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
    return pair.get().alias();
  }

  @Override
  public String[] getServerAliases(String keyType, Principal[] issuers) {
    return new String[] {pair.get().alias()};
  }

  @Override
  public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
    return pair.get().alias();
  }

  @Override
  public String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
    return pair.get().alias();
  }
}
