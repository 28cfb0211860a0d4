package bank;

import io.varve.client.commands.Commands;

final class Step1 {
  static void run(Commands commands) {
    long position = commands.run(new Deposit(AccountId.named("ada"), 100)).position();
    System.out.println("committed at position " + position);
  }
}
