using System.CommandLine;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Spellings;
using Quorate.Cli.Serve.Supervised;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary><c>quorate serve</c>: runs one node, configured in any of the supported flag styles.</summary>
internal static class ServeCommand
{
    public const string Name = "serve";

    public static Command Create(CliContext context)
    {
        var directory = new Argument<string?>(RaftdbSpelling.Directory) { Arity = ArgumentArity.ZeroOrOne };
        var verbose = new Option<bool>("--verbose") { Description = "Print stack traces with errors." };
        var parent = new Option<int?>("--exit-with-parent") { Hidden = true };
        var dashboard = new Option<string?>(SupervisorLink.Flag) { Hidden = true };
        var version = new Option<bool>("--version");
        var command = new Command(Name, "Run one node.") { directory, verbose, version, parent, dashboard };

        // All options are parsed as strings and validated later, so that all errors are reported at once.
        foreach (var flag in ServeStart.AllFlags)
        {
            command.Options.Add(new Option<string?>($"--{flag.Name}"));
        }

        command.SetAction(async (parsed, cancellationToken) =>
        {
            if (parsed.GetValue(version))
            {
                // Install scripts parse the first line of `etcd --version`.
                context.Out.WriteLine($"etcd Version: {QuorateServer.ApiVersion}");
                context.Out.WriteLine(CliVersion.Line);
                return ExitCodes.Ok;
            }

            var given = new GivenFlags(
                name => parsed.GetResult($"--{name}") is null ? null : parsed.GetValue<string?>($"--{name}"),
                parsed.GetValue(directory));
            var start = new ServeStart(context.Environment, context.HostName)
            {
                VariableNames = context.VariableNames(),
                PrefersFile = context.IsCalledEtcd,
            };
            var read = start.Read(given, out var faults);
            if (faults.Count > 0)
            {
                context.Error.WriteLine($"quorate serve: {string.Join("; ", faults)}");
                return ExitCodes.Error;
            }

            read = read with { NotifiesOnQuorum = read.NotifiesOnQuorum ?? context.IsCalledEtcd };
            var serve = new ServeRun(read, parsed.GetValue(verbose), context.Error)
            {
                Called = context.Called,
                Supervisor = parsed.GetValue(dashboard) is { } url ? new SupervisorLink(read.Name, url) : null,
            };
            return await serve.RunAsync(parsed.GetValue(parent), cancellationToken);
        });
        return command;
    }
}
