package bank

import io.varve.client.VarveClient
import io.varve.client.aggregates.Aggregate
import io.varve.client.aggregates.Aggregates
import io.varve.client.commands.Command
import io.varve.client.commands.Commands
import io.varve.client.commands.Decision
import io.varve.client.commands.EventSourceId
import io.varve.client.commands.EventTag
import io.varve.client.commands.EventType
import io.varve.client.commands.Key
import io.varve.client.commands.Rejection
import io.varve.client.serialization.EventTypes

sealed interface AccountEvent

@EventType
@JvmRecord
data class MoneyDeposited(val amount: Long, @EventTag val branch: String) : AccountEvent

@EventType
@JvmRecord
data class MoneyWithdrawn(val amount: Long) : AccountEvent

data class NotEnoughMoney(val missing: Long) : Rejection

data class Account(val balance: Long = 0) {
    fun after(event: Any) = when (event) {
        is MoneyDeposited -> copy(balance = balance + event.amount)
        is MoneyWithdrawn -> copy(balance = balance - event.amount)
        else -> this
    }
}

@Command
@JvmRecord
data class Withdraw(@Key val account: String, val amount: Long) {
    fun handle(decision: Decision): Any {
        val (balance) = decision.fold(EventSourceId.of(account), Account()) { state, event ->
            event.`as`(AccountEvent::class.java).map(state::after).orElse(state)
        }
        return if (amount <= balance) MoneyWithdrawn(amount) else NotEnoughMoney(amount - balance)
    }
}

fun main(arguments: Array<String>) {
    VarveClient.builder().target(arguments.firstOrNull() ?: "127.0.0.1:4700").build().use { varve ->
        val types = EventTypes.of(AccountEvent::class.java)
        val commands = Commands.builder(varve).eventTypes(types).build()
        val accounts = Aggregates.of(varve, types, Aggregate.of(Account(), Account::after))

        accounts.update("account/ada") { listOf(MoneyDeposited(100, "oslo")) }.orThrow()
        commands.execute(Withdraw("account/ada", 70)).orThrow()
        println(commands.execute(Withdraw("account/ada", 70)))
        println(accounts.load("account/ada").state())
    }
}
