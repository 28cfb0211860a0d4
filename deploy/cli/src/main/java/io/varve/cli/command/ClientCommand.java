package io.varve.cli.command;

import io.varve.client.VarveClient;
import java.io.UncheckedIOException;
import java.util.concurrent.Callable;

/** A command that speaks to a cluster. */
public abstract class ClientCommand implements Callable<Integer> {
  private final GlobalOptions globals;
  private final Console console;

  protected ClientCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public final Integer call() throws InterruptedException {
    Output output = new Output(console, globals.json());
    check();
    VarveClient client;
    try {
      client = configure(globals.client(console.environment()).log(log())).build();
    } catch (IllegalArgumentException e) {
      throw new UsageException("--target: " + e.getMessage());
    } catch (UncheckedIOException e) {
      // The files of --tls-*.
      throw CommandException.invalid(String.valueOf(e.getCause().getMessage()), "");
    }
    try (client) {
      ExitCode exit = run(client, output);
      output.flush();
      return exit.code();
    }
  }

  /** Starts building a client like this command's, but of other nodes. */
  protected final VarveClient.Builder client(String target) {
    return globals.client(console.environment(), target).log(log());
  }

  /** The log that the command is about; empty = the default one. */
  String log() {
    return "";
  }

  /** Refuses options that contradict each other, before anything is connected. */
  protected void check() {}

  /** Adjusts the client to the command. */
  protected VarveClient.Builder configure(VarveClient.Builder builder) {
    return builder;
  }

  /** Does it. */
  protected abstract ExitCode run(VarveClient client, Output output) throws InterruptedException;
}
