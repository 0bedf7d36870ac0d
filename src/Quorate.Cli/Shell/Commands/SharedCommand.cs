using System.CommandLine;
using Quorate.Cli.Ctl;
using Quorate.Cli.Ctl.Cluster;
using Quorate.Cli.Ctl.Leases;
using Quorate.Cli.Ctl.Users;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Shell.Commands;

/// <summary>Runs a regular <c>quorate</c> command in the shell, with the shell's connection.</summary>
/// <param name="syntax">The command.</param>
/// <param name="examples">Usage examples.</param>
/// <param name="reading">The names of the command or subcommands that are read-only.</param>
internal sealed class SharedCommand(Command syntax, string examples, params string[] reading) : ReplCommand
{
    /// <inheritdoc/>
    public override Command Syntax => syntax;

    /// <inheritdoc/>
    public override string Details => $"Same as `quorate {syntax.Name}`. It does not join an open transaction.";

    /// <inheritdoc/>
    public override string Examples => examples;

    public static SharedCommand Status(CliContext context) =>
        new(WithoutConnection(StatusCommand.Create(context), context), "status\nstatus -o wide", "status");

    public static SharedCommand Member(CliContext context) => new(
        WithoutConnection(MemberCommand.Create(context), context),
        "member list\nmember add n4 --peer-urls http://10.0.0.4:2380",
        "list");

    public static SharedCommand Lease(CliContext context)
    {
        var command = WithoutConnection(LeaseCommand.Create(context), context);
        command.Description = "Grant, renew and revoke leases.";
        return new(command, "lease grant 60\nlease timetolive --keys 694d77aa9e38260f", "list", "timetolive");
    }

    public static SharedCommand Auth(CliContext context) =>
        new(WithoutConnection(AuthCommand.Create(context), context), "auth status\nauth enable", "status");

    public static SharedCommand User(ReplSession session) => new(
        WithoutConnection(
            UserCommand.Create(session.Call.Context, new ShellPasswordInput(session)), session.Call.Context),
        "user add ada\nuser grant-role ada reader\nuser get ada --detail",
        "get",
        "list");

    public static SharedCommand Role(ReplSession session) => new(
        WithoutConnection(
            RoleCommand.Create(session.Call.Context, SharedKeyCommand.PromptOf(session)), session.Call.Context),
        "role add reader\nrole grant-permission reader read app/ --prefix",
        "get",
        "list");

    /// <summary>Removes the connection options, which were fixed when the shell started.</summary>
    public static Command WithoutConnection(Command command, CliContext context)
    {
        var connection = new Command(command.Name);
        new ClientOptions(context).AddConnectionTo(connection);
        foreach (var one in command.Subcommands.Append(command))
        {
            var names = connection.Options.Select(option => option.Name);
            foreach (var option in one.Options.IntersectBy(names, option => option.Name).ToArray())
            {
                one.Options.Remove(option);
            }
        }

        return command;
    }

    /// <summary>Runs the parsed command's regular command-line action.</summary>
    public static async Task RunActionAsync(
        ParseResult parsed, ReplSession session, CancellationToken cancellationToken)
    {
        var action = (ClientCommand)parsed.CommandResult.Command.Action!;
        var code = await action.RunAsync(parsed, session.Call.Options, session.Notation, cancellationToken);
        if (code != ExitCodes.Ok)
        {
            var cause = code == ExitCodes.Differs ? "found differences" : "did not succeed at every endpoint";
            throw new CommandException($"{parsed.CommandResult.Command.Name} {cause}");
        }
    }

    /// <inheritdoc/>
    public override bool Changes(ParseResult parsed) => !reading.Contains(parsed.CommandResult.Command.Name);

    /// <inheritdoc/>
    public override Task RunAsync(ParseResult parsed, ReplSession session, CancellationToken cancellationToken) =>
        RunActionAsync(parsed, session, cancellationToken);
}
