using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using Quorate.Cli.Certs;
using Quorate.Cli.Ctl;
using Quorate.Cli.Ctl.Checks;
using Quorate.Cli.Ctl.Cluster;
using Quorate.Cli.Ctl.Completion;
using Quorate.Cli.Ctl.Dumps;
using Quorate.Cli.Ctl.Exec;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Ctl.Leases;
using Quorate.Cli.Ctl.Locks;
using Quorate.Cli.Ctl.Maintenance;
using Quorate.Cli.Ctl.Mirroring;
using Quorate.Cli.Ctl.Policies;
using Quorate.Cli.Ctl.Users;
using Quorate.Cli.Dev;
using Quorate.Cli.Errors;
using Quorate.Cli.Help;
using Quorate.Cli.Learn;
using Quorate.Cli.Offline;
using Quorate.Cli.Offline.Inspect;
using Quorate.Cli.Offline.Snapshots;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve;
using Quorate.Cli.Shell;
using Quorate.Node;

namespace Quorate.Cli;

/// <summary>Builds the command tree and reports usage errors.</summary>
internal static class QuorateCommand
{
    private const string Description =
        "A strongly consistent, replicated key/value store with etcd's v3 API. Client commands connect to "
        + "127.0.0.1:2379 unless --endpoints, QUORATE_ENDPOINTS or ETCDCTL_ENDPOINTS is set.";

    public static int Run(string[] args, CliContext context)
    {
        context = context with { ErrorsAreJson = ClientOptions.AskForJson(args) };
        try
        {
            return ParseAndInvoke(args, context);
        }
        catch (StandardOutputException error)
        {
            // The command may already have changed the store.
            var message = $"cannot write to standard output: {error.Message}";
            new CommandError("precondition_failed", message) { Outcome = "unknown" }.Print(context);
            return ExitCodes.Error;
        }
    }

    private static int ParseAndInvoke(string[] args, CliContext context)
    {
        var root = Create(context);
        if (args is [Candidates.CommandName, var line])
        {
            return Candidates.PrintAsync(line, root, context).GetAwaiter().GetResult();
        }

        args = Normalize(args, root);
        if (CommandParser.TryParse(root, args, out var fault) is not { } parsed)
        {
            new CommandError("invalid_argument", fault).Print(context, ProgramName.Usual);
            return ExitCodes.Usage;
        }

        var (at, faults) = MisplacedServeFlag(parsed, args) is { } misplaced
            ? (parsed.RootCommandResult, [misplaced])
            : UsageErrors.Of(parsed, args);
        if (faults.Count > 0 && parsed.Action is not HelpPrinter)
        {
            return Reject(at, faults, context);
        }

        var exitCode = parsed.Invoke(new InvocationConfiguration
        {
            Output = context.Out,
            Error = context.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        });
        context.FlushWarnings();
        return exitCode;
    }

    /// <summary>Rewrites the arguments as they were typed into those that the parser reads.</summary>
    public static string[] Normalize(string[] args, Command root) => ServeArguments.Normalize(
        ClientArguments.Normalize(NodeFlags.AreAlone(args) ? [ShellCommand.Name, .. args] : args, root));

    /// <summary>Builds the tree of commands.</summary>
    public static Command Create(CliContext context)
    {
        var version = new Option<bool>("--version") { Description = "Print the version." };
        var root = new Command(ProgramName.Usual, Description)
        {
            DevCommand.Create(context),
            LearnCommand.Create(context),
            ServeCommand.Create(context),
            ShellCommand.Create(context),
            PutCommand.Create(context),
            GetCommand.Create(context),
            LsCommand.Create(context),
            DelCommand.Create(context),
            TxnCommand.Create(context),
            WatchCommand.Create(context),
            CopyCommand.Create(context, ConfirmationPrompt.At(context), isMove: false),
            CopyCommand.Create(context, ConfirmationPrompt.At(context), isMove: true),
            KeyHistoryCommand.Create(context),
            DiffCommand.Create(context),
            new RevertCommand(ConfirmationPrompt.At(context)).Create(context),
            PurgeHistoryCommand.Create(context, ConfirmationPrompt.At(context)),
            ImportCommand.Create(context),
            ExportCommand.Create(context),
            ExecCommand.Create(context),
            LeaseCommand.Create(context),
            LockCommand.Create(context),
            LocksCommand.Create(context),
            ElectCommand.Create(context),
            CompactCommand.Create(context),
            PolicyCommand.Create(context),
            AlarmCommand.Create(context),
            StatusCommand.Create(context),
            TopCommand.Create(context),
            MemberCommand.Create(context),
            LeaderCommand.Create(context),
            LeaderCommand.CreateMove(context),
            EndpointCommand.Create(context),
            SnapshotCommand.Create(context),
            MirrorCommand.Create(context),
            CheckCommand.Create(context),
            DefragCommand.Create(context),
            CertCommand.Create(context),
            AuthCommand.Create(context),
            UserCommand.Create(context, new PasswordInput(context)),
            RoleCommand.Create(context, ConfirmationPrompt.At(context)),
            version,
        };
        foreach (var verb in RaftCommands.All())
        {
            root.Subcommands.Add(verb.ToCommand(context));
        }

        root.Subcommands.Add(DbCommand.Create(context));
        root.Subcommands.Add(ReaddressCommand.Create(context));
        root.Subcommands.Add(RecoverCommand.Create(context));
        root.Subcommands.Add(ResetCommand.Create(context));
        root.Subcommands.Add(CompletionCommand.Create(context));
        root.Subcommands.Add(HelpCommands.Create(root, context));
        root.Subcommands.Add(HelpCommands.CreateVersion(context));

        // Omit the Windows-style aliases, because "/h" is a valid key.
        var help = new HelpPrinter(context);
        root.Options.Add(
            new HelpOption("--help", "-h") { Description = "Show this help.", Recursive = true, Action = help });
        root.SetAction(parsed =>
        {
            if (parsed.GetValue(version))
            {
                context.Out.WriteLine(CliVersion.Line);
                return ExitCodes.Ok;
            }

            return help.Print(root);
        });
        return root;
    }

    private static int Reject(CommandResult at, IReadOnlyList<string> faults, CliContext context)
    {
        var path = CommandParser.PathOf(at);
        var help = $"{context.Called}{path[ProgramName.Usual.Length..]} --help";
        new CommandError("invalid_argument", $"{string.Join("; ", faults)} (see {help})").Print(context, path);
        return at.Command.Name is DevCommand.Name or ServeCommand.Name or ShellCommand.Name
            ? ExitCodes.Error
            : ExitCodes.Usage;
    }

    private static string? MisplacedServeFlag(ParseResult parsed, string[] args)
    {
        if (parsed.UnmatchedTokens.Count == 0 || parsed.CommandResult != parsed.RootCommandResult
            || !ServeArguments.IsFlagOfServe(args[0]))
        {
            return null;
        }

        var line = string.Join(' ', args.Select(ClientArguments.Redact).Select(TypedCommand.Word));
        return $"{args[0].Split('=')[0]} is a flag of the serve command; run `quorate {ServeCommand.Name} {line}`";
    }
}
