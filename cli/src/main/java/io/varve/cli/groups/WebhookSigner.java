package io.varve.cli.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.varve.cli.command.FileProblems;
import io.varve.text.SavedText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Signs messages by the symmetric scheme of Standard Webhooks. Immutable. */
final class WebhookSigner {
  private static final String PREFIX = "whsec_";
  private static final int MIN_KEY_BYTES = 24;
  private static final int MAX_FILE_BYTES = 4_096;

  /** Omits the file's name, in case the secret itself was passed as the name. */
  private static final FileProblems PROBLEMS = new FileProblems("--secret-file", "--secret-file");

  private final List<HashFunction> macs;

  private WebhookSigner(List<HashFunction> macs) {
    this.macs = macs;
  }

  /** Reads one secret per line. Errors never quote the content. */
  static WebhookSigner read(Path file) {
    String content;
    try (InputStream in = Files.newInputStream(file)) {
      content =
          SavedText.read(in, MAX_FILE_BYTES)
              .orElseThrow(() ->
                  PROBLEMS.invalid("--secret-file is larger than " + MAX_FILE_BYTES + " bytes"));
    } catch (IOException e) {
      throw PROBLEMS.unreadable(e);
    }
    String[] secrets = content.strip().split("\\s+", -1);
    return new WebhookSigner(
        Stream.of(secrets).map(secret -> Hashing.hmacSha256(key(secret))).toList());
  }

  private static byte[] key(String secret) {
    if (!secret.startsWith(PREFIX)) {
      throw PROBLEMS.invalid("each line of --secret-file must start with " + PREFIX);
    }
    byte[] key;
    try {
      key = Base64.getDecoder().decode(secret.substring(PREFIX.length()));
    } catch (IllegalArgumentException e) {
      throw PROBLEMS.invalid("a secret in --secret-file is not base64 after " + PREFIX);
    }
    if (key.length < MIN_KEY_BYTES) {
      throw PROBLEMS.invalid(
          "a secret in --secret-file has fewer than " + MIN_KEY_BYTES + " bytes");
    }
    return key;
  }

  /** Returns the {@code webhook-signature} header, with one signature per secret. */
  String sign(String id, long epochSeconds, String body) {
    byte[] signed = (id + "." + epochSeconds + "." + body).getBytes(UTF_8);
    return macs.stream()
        .map(mac -> "v1," + Base64.getEncoder().encodeToString(mac.hashBytes(signed).asBytes()))
        .collect(Collectors.joining(" "));
  }
}
