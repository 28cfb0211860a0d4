package bank

import io.varve.client.VarveClient
import io.varve.client.aggregates.Aggregate
import io.varve.client.commands.Command
import io.varve.client.commands.Commands
import io.varve.client.commands.Decision
import io.varve.client.commands.Effect
import io.varve.client.commands.EventSourceId
import io.varve.client.commands.EventTag
import io.varve.client.commands.EventType
import io.varve.client.commands.Rejection

data class AccountId(private val value: String) : EventSourceId {
    override fun value() = value
}

sealed interface AccountEvent

@EventType("MoneyDeposited")
@JvmRecord
data class MoneyDeposited(val amount: Long, @EventTag("branch") val branch: String) : AccountEvent

@EventType("MoneyWithdrawn")
@JvmRecord
data class MoneyWithdrawn(val amount: Long) : AccountEvent

data class NotEnoughMoney(val missing: Long) : Rejection

data class Account(val balance: Long = 0) {
    fun after(event: AccountEvent) = when (event) {
        is MoneyDeposited -> copy(balance = balance + event.amount)
        is MoneyWithdrawn -> copy(balance = balance - event.amount)
    }

    companion object {
        val FOLD: Aggregate<Account> = Aggregate.of(AccountEvent::class.java, { Account() }, Account::after)
    }
}

@Command
@JvmRecord
data class Deposit(val account: AccountId, val amount: Long, val branch: String) {
    fun handle(): Effect = Effect.append(account, MoneyDeposited(amount, branch))
}

@Command
@JvmRecord
data class Withdraw(val account: AccountId, val amount: Long) {
    fun handle(decision: Decision): Effect {
        val (balance) = decision.load(Account.FOLD, account)
        return if (amount <= balance) Effect.append(account, MoneyWithdrawn(amount))
        else Effect.reject(NotEnoughMoney(amount - balance))
    }
}

fun main(arguments: Array<String>) {
    VarveClient.builder().target(arguments.firstOrNull() ?: "127.0.0.1:4700").build().use { varve ->
        val commands = Commands.of(varve)
        val ada = AccountId("account/ada")

        commands.run(Deposit(ada, 100, "oslo"))
        commands.run(Withdraw(ada, 70))
        println(commands.execute(Withdraw(ada, 70)))
        println(commands.load(Account.FOLD, ada))
    }
}
