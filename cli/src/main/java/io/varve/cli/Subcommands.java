package io.varve.cli;

import io.varve.cli.access.AccessCommand;
import io.varve.cli.access.AccessCreateCommand;
import io.varve.cli.access.AccessListCommand;
import io.varve.cli.access.AccessRevokeCommand;
import io.varve.cli.backup.BackupCommand;
import io.varve.cli.backup.BackupDeleteCommand;
import io.varve.cli.backup.BackupKeygenCommand;
import io.varve.cli.backup.BackupListCommand;
import io.varve.cli.backup.BackupVerifyCommand;
import io.varve.cli.backup.LogRestoreCommand;
import io.varve.cli.backup.RestoreCommand;
import io.varve.cli.bench.BenchAppendCommand;
import io.varve.cli.bench.BenchCommand;
import io.varve.cli.bench.BenchCommandCommand;
import io.varve.cli.bench.BenchDrainCommand;
import io.varve.cli.bench.BenchGatewayCommand;
import io.varve.cli.bench.BenchReadCommand;
import io.varve.cli.bench.BenchSubscribeCommand;
import io.varve.cli.certs.CertsCommand;
import io.varve.cli.cluster.ClusterActivateCommand;
import io.varve.cli.cluster.ClusterAddCommand;
import io.varve.cli.cluster.ClusterCommand;
import io.varve.cli.cluster.ClusterDescribeCommand;
import io.varve.cli.cluster.ClusterPromoteCommand;
import io.varve.cli.cluster.ClusterRemoveCommand;
import io.varve.cli.cluster.ClusterReplaceCommand;
import io.varve.cli.cluster.ClusterTransferLeaderCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.doctor.DoctorCommand;
import io.varve.cli.events.AppendCommand;
import io.varve.cli.events.HeadCommand;
import io.varve.cli.events.LatestCommand;
import io.varve.cli.events.ReadCommand;
import io.varve.cli.events.SourceCommand;
import io.varve.cli.events.TailCommand;
import io.varve.cli.gateway.clients.TokenCommand;
import io.varve.cli.gateway.clients.TokenGetCommand;
import io.varve.cli.gateway.clients.TokenGrantCommand;
import io.varve.cli.gateway.clients.TokenKeygenCommand;
import io.varve.cli.gateway.clients.TokenListCommand;
import io.varve.cli.gateway.clients.TokenReadmitCommand;
import io.varve.cli.gateway.clients.TokenRegisterCommand;
import io.varve.cli.gateway.clients.TokenRevokeCommand;
import io.varve.cli.groups.GroupCommand;
import io.varve.cli.groups.GroupConsumeCommand;
import io.varve.cli.groups.GroupCreateCommand;
import io.varve.cli.groups.GroupDeleteCommand;
import io.varve.cli.groups.GroupDescribeCommand;
import io.varve.cli.groups.GroupForwardCommand;
import io.varve.cli.groups.GroupListCommand;
import io.varve.cli.groups.GroupResumeCommand;
import io.varve.cli.groups.GroupRewindCommand;
import io.varve.cli.groups.GroupSkipCommand;
import io.varve.cli.groups.GroupUpdateCommand;
import io.varve.cli.indexes.IndexCommand;
import io.varve.cli.indexes.IndexCreateCommand;
import io.varve.cli.indexes.IndexDropCommand;
import io.varve.cli.indexes.IndexListCommand;
import io.varve.cli.kubernetes.KubernetesSecretsCommand;
import io.varve.cli.logs.LogCommand;
import io.varve.cli.logs.LogCreateCommand;
import io.varve.cli.logs.LogDescribeCommand;
import io.varve.cli.logs.LogDropCommand;
import io.varve.cli.logs.LogLimitCommand;
import io.varve.cli.logs.LogListCommand;
import io.varve.cli.moves.LogMoveCommand;
import io.varve.cli.removal.EraseCommand;
import io.varve.cli.removal.EraseStatusCommand;
import io.varve.cli.removal.RuleCommand;
import io.varve.cli.removal.RuleListCommand;
import io.varve.cli.removal.RuleRemoveCommand;
import io.varve.cli.removal.RuleSetCommand;
import io.varve.cli.removal.TrimCommand;
import io.varve.cli.schemas.SchemaAddCommand;
import io.varve.cli.schemas.SchemaCheckCommand;
import io.varve.cli.schemas.SchemaCommand;
import io.varve.cli.schemas.SchemaListCommand;
import io.varve.cli.schemas.SchemaModeCommand;
import io.varve.cli.servers.DemoCommand;
import io.varve.cli.servers.DevCommand;
import io.varve.cli.servers.GatewayCommand;
import io.varve.cli.servers.NodeCommand;
import io.varve.cli.shares.ShareAddCommand;
import io.varve.cli.shares.ShareCommand;
import io.varve.cli.shares.ShareListCommand;
import io.varve.cli.shares.ShareRemoveCommand;
import io.varve.cli.timers.TimerCancelCommand;
import io.varve.cli.timers.TimerCommand;
import io.varve.cli.timers.TimerImportCommand;
import io.varve.cli.timers.TimerListCommand;
import io.varve.cli.timers.TimerPauseCommand;
import io.varve.cli.timers.TimerResumeCommand;
import io.varve.cli.timers.TimerSetCommand;
import io.varve.cli.transfer.ExportCommand;
import io.varve.cli.transfer.ImportCommand;
import io.varve.cli.verify.InspectCommand;
import io.varve.cli.verify.VerifyCommand;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Registers the subcommands. Only those named in the arguments are built: building all takes longer
 * than most commands run, and loads server classes.
 */
final class Subcommands {
  private Subcommands() {}

  /** Adds the command in the first argument, or else all, with help-only stubs for unnamed ones. */
  static void addTo(
      CommandLine line, List<String> arguments, GlobalOptions globals, Console console) {
    List<Entry> table = table(globals, console);
    boolean completion = arguments.contains("completion");
    for (Entry entry : table) {
      if (!completion && arguments.indexOf(entry.command().name()) == 0) {
        line.addSubcommand(entry.factory().get());
        return;
      }
    }
    for (Entry entry : table) {
      Command command = entry.command();
      if (completion || arguments.contains(command.name())) {
        line.addSubcommand(entry.factory().get());
      } else {
        CommandSpec listed = CommandSpec.create().name(command.name());
        listed.usageMessage().description(command.description());
        line.addSubcommand(listed);
      }
    }
  }

  /** Every command, in the order that the help lists them. */
  private static List<Entry> table(GlobalOptions globals, Console console) {
    return List.of(
        new Entry(DemoCommand.class, () -> new DemoCommand(globals, console)),
        new Entry(DevCommand.class, () -> new DevCommand(console)),
        new Entry(NodeCommand.class, () -> new NodeCommand(console)),
        new Entry(GatewayCommand.class, () -> new GatewayCommand(console)),
        new Entry(AppendCommand.class, () -> new AppendCommand(globals, console)),
        new Entry(ReadCommand.class, () -> new ReadCommand(globals, console)),
        new Entry(TailCommand.class, () -> new TailCommand(globals, console)),
        new Entry(SourceCommand.class, () -> new SourceCommand(globals, console)),
        new Entry(HeadCommand.class, () -> new HeadCommand(globals, console)),
        new Entry(LatestCommand.class, () -> new LatestCommand(globals, console)),
        new Entry(
            LogCommand.class,
            () ->
                new CommandLine(new LogCommand())
                    .addSubcommand(new LogCreateCommand(globals, console))
                    .addSubcommand(new LogListCommand(globals, console))
                    .addSubcommand(new LogDescribeCommand(globals, console))
                    .addSubcommand(new LogLimitCommand(globals, console))
                    .addSubcommand(new LogRestoreCommand(globals, console))
                    .addSubcommand(new LogMoveCommand(globals, console))
                    .addSubcommand(new LogDropCommand(globals, console))),
        new Entry(
            GroupCommand.class,
            () ->
                new CommandLine(new GroupCommand())
                    .addSubcommand(new GroupCreateCommand(globals, console))
                    .addSubcommand(new GroupUpdateCommand(globals, console))
                    .addSubcommand(new GroupListCommand(globals, console))
                    .addSubcommand(new GroupDescribeCommand(globals, console))
                    .addSubcommand(new GroupConsumeCommand(globals, console))
                    .addSubcommand(new GroupForwardCommand(globals, console))
                    .addSubcommand(new GroupResumeCommand(globals, console))
                    .addSubcommand(new GroupSkipCommand(globals, console))
                    .addSubcommand(new GroupRewindCommand(globals, console))
                    .addSubcommand(new GroupDeleteCommand(globals, console))),
        new Entry(
            TimerCommand.class,
            () ->
                new CommandLine(new TimerCommand())
                    .addSubcommand(new TimerSetCommand(globals, console))
                    .addSubcommand(new TimerCancelCommand(globals, console))
                    .addSubcommand(new TimerListCommand(globals, console))
                    .addSubcommand(new TimerImportCommand(globals, console))
                    .addSubcommand(new TimerPauseCommand(globals, console))
                    .addSubcommand(new TimerResumeCommand(globals, console))),
        new Entry(
            ShareCommand.class,
            () ->
                new CommandLine(new ShareCommand())
                    .addSubcommand(new ShareAddCommand(globals, console))
                    .addSubcommand(new ShareRemoveCommand(globals, console))
                    .addSubcommand(new ShareListCommand(globals, console))),
        new Entry(
            SchemaCommand.class,
            () ->
                new CommandLine(new SchemaCommand())
                    .addSubcommand(new SchemaAddCommand(globals, console))
                    .addSubcommand(new SchemaListCommand(globals, console))
                    .addSubcommand(new SchemaCheckCommand(globals, console))
                    .addSubcommand(new SchemaModeCommand(globals, console))),
        new Entry(
            IndexCommand.class,
            () ->
                new CommandLine(new IndexCommand())
                    .addSubcommand(new IndexCreateCommand(globals, console))
                    .addSubcommand(new IndexListCommand(globals, console))
                    .addSubcommand(new IndexDropCommand(globals, console))),
        new Entry(
            EraseCommand.class,
            () ->
                new CommandLine(new EraseCommand(globals, console))
                    .addSubcommand(new EraseStatusCommand(globals, console))),
        new Entry(
            RuleCommand.class,
            () ->
                new CommandLine(new RuleCommand())
                    .addSubcommand(new RuleSetCommand(globals, console))
                    .addSubcommand(new RuleListCommand(globals, console))
                    .addSubcommand(new RuleRemoveCommand(globals, console))),
        new Entry(TrimCommand.class, () -> new TrimCommand(globals, console)),
        new Entry(ImportCommand.class, () -> new ImportCommand(globals, console)),
        new Entry(ExportCommand.class, () -> new ExportCommand(globals, console)),
        new Entry(VerifyCommand.class, () -> new VerifyCommand(globals, console)),
        new Entry(InspectCommand.class, () -> new InspectCommand(globals, console)),
        new Entry(DoctorCommand.class, () -> new DoctorCommand(globals, console)),
        new Entry(
            BackupCommand.class,
            () ->
                new CommandLine(new BackupCommand(globals, console))
                    .addSubcommand(new BackupListCommand(globals, console))
                    .addSubcommand(new BackupVerifyCommand(globals, console))
                    .addSubcommand(new BackupDeleteCommand(globals, console))
                    .addSubcommand(new BackupKeygenCommand(globals, console))),
        new Entry(RestoreCommand.class, () -> new RestoreCommand(globals, console)),
        new Entry(CertsCommand.class, () -> new CertsCommand(globals, console)),
        new Entry(
            KubernetesSecretsCommand.class, () -> new KubernetesSecretsCommand(globals, console)),
        new Entry(
            AccessCommand.class,
            () ->
                new CommandLine(new AccessCommand())
                    .addSubcommand(new AccessCreateCommand(globals, console))
                    .addSubcommand(new AccessListCommand(globals, console))
                    .addSubcommand(new AccessRevokeCommand(globals, console))),
        new Entry(
            ClusterCommand.class,
            () ->
                new CommandLine(new ClusterCommand())
                    .addSubcommand(new ClusterDescribeCommand(globals, console))
                    .addSubcommand(new ClusterAddCommand(globals, console))
                    .addSubcommand(new ClusterRemoveCommand(globals, console))
                    .addSubcommand(new ClusterReplaceCommand(globals, console))
                    .addSubcommand(new ClusterPromoteCommand(globals, console))
                    .addSubcommand(new ClusterTransferLeaderCommand(globals, console))
                    .addSubcommand(new ClusterActivateCommand(globals, console))),
        new Entry(
            TokenCommand.class,
            () ->
                new CommandLine(new TokenCommand())
                    .addSubcommand(new TokenGetCommand(globals, console))
                    .addSubcommand(new TokenKeygenCommand(globals, console))
                    .addSubcommand(new TokenRegisterCommand(globals, console))
                    .addSubcommand(new TokenGrantCommand(globals, console))
                    .addSubcommand(new TokenRevokeCommand(globals, console))
                    .addSubcommand(new TokenReadmitCommand(globals, console))
                    .addSubcommand(new TokenListCommand(globals, console))),
        new Entry(
            BenchCommand.class,
            () ->
                new CommandLine(new BenchCommand())
                    .addSubcommand(new BenchAppendCommand(globals, console))
                    .addSubcommand(new BenchReadCommand(globals, console))
                    .addSubcommand(new BenchCommandCommand(globals, console))
                    .addSubcommand(new BenchSubscribeCommand(globals, console))
                    .addSubcommand(new BenchDrainCommand(globals, console))
                    .addSubcommand(new BenchGatewayCommand(globals, console))),
        new Entry(CompletionCommand.class, () -> new CompletionCommand(console)));
  }

  private record Entry(Class<?> type, Supplier<Object> factory) {
    Command command() {
      return type.getAnnotation(Command.class);
    }
  }
}
