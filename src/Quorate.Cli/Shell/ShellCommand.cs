using System.CommandLine;
using Quorate.Cli.Ctl;
using Quorate.Cli.Errors;
using Quorate.Cli.Network;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve;
using Quorate.Cli.Serve.Spellings;
using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Shell;

/// <summary><c>quorate shell</c>: a command shell for a remote or embedded node.</summary>
internal sealed class ShellCommand
{
    public const string Name = "shell";

    // How long a command waits for an election. Permazen's commands retry for about as long.
    private static readonly TimeSpan ElectionWait = TimeSpan.FromSeconds(5);

    private readonly Option<string[]> _commands = new("--command", "-c")
    {
        Description = "Run these commands, separated by semicolons. Repeatable.",
        HelpName = "COMMANDS",
    };

    private readonly Option<string[]> _files = new("--file", "-f")
    {
        Description = "Run the commands in FILE before any -c; - is standard input. Repeatable.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _batch = new("--batch", "-n") { Description = "Do not prompt after -f and -c." };
    private readonly Option<bool> _readOnly = new("--read-only") { Description = "Reject commands that write." };

    private readonly Option<string?> _history = new("--history-file")
    {
        Description = "File for the command history. [default: ~/.quorate_history]",
        HelpName = "FILE",
    };

    private readonly Option<bool> _verbose = new("--verbose", "-v") { Description = "Print stack traces." };
    private readonly NodeFlags _node = new();
    private readonly ClientOptions _client;
    private readonly CliContext _context;

    private ShellCommand(CliContext context)
    {
        _context = context;
        _client = new ClientOptions(context) { FailsOverEarly = true };
    }

    public static Command Create(CliContext context) => new ShellCommand(context).Create();

    private Command Create()
    {
        var command = new Command(Name, "Open an interactive shell, or run a script of shell commands.")
        {
            _commands, _files, _batch, _readOnly, _history, _verbose,
        };
        _node.AddTo(command);
        _client.AddConnectionTo(command);
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var shell = new ReplRun(ReadSettings(parsed), _context);
        try
        {
            var client = _client.Read(parsed) with { ElectionWait = ElectionWait, StaysWithEndpoint = true };
            if (_node.IsWanted(parsed))
            {
                return await HostAsync(parsed, shell, client, cancellationToken);
            }

            // On a signal, clean up before exiting: release locks, stop blocking compaction, and remove partial files.
            using var interruption = new Interruption(_context, cancellationToken);
            var greeting = new ReplGreeting($"node at {string.Join(", ", client.Endpoints)}", "to exit");
            return await shell.RunAsync(client, greeting, interruption.Token);
        }
        catch (OperationCanceledException)
        {
            _context.Error.WriteLine($"quorate {Name}: interrupted; a write in progress may have been applied");
            return ExitCodes.Error;
        }
        catch (CommandException e)
        {
            _context.Error.WriteLine($"quorate {Name}: {e.Message}");
            return ExitCodes.Error;
        }
    }

    // Runs an embedded node for the lifetime of the shell, which connects to it like to any other node.
    private async Task<int> HostAsync(
        ParseResult parsed, ReplRun shell, ConnectionOptions client, CancellationToken cancellationToken)
    {
        var start = new ServeStart(_context.Environment, _context.HostName)
        {
            IsQuiet = true,
            VariableNames = _context.VariableNames(),
        };
        var settings = start.Read(_node.Given(parsed), out var faults);
        if (faults.Count > 0)
        {
            throw new CommandException(string.Join("; ", faults));
        }

        var log = _context.Error;
        if (_context.IsInteractive)
        {
            log = new LogWriter(shell.WriteLog);
            Console.SetError(log);
        }

        var node = new ServeRun(settings, parsed.GetValue(_verbose), log)
        {
            Command = Name,
            Guest = (server, stopping) =>
            {
                var endpoint = EndpointOf(server.ClientUrls[0]);
                var greeting = new ReplGreeting($"node {settings.Name}, clients at {endpoint}", "to stop the node");
                var tls = UrlList.Parsed(server.ClientUrls[0]).IsTls ? client.Tls : null;
                return shell.RunAsync(client with { Endpoints = [endpoint], Tls = tls }, greeting, stopping);
            },
        };
        return await node.RunAsync(parentPid: null, cancellationToken);
    }

    private static string EndpointOf(string url)
    {
        var served = UrlList.Parsed(url);
        return NodeUrl.ToAddress($"{(served.IsWildcard ? served with { Host = "localhost" } : served)}");
    }

    private ReplSettings ReadSettings(ParseResult parsed) => new()
    {
        IsKvMode = _node.IsKvMode(parsed),
        IsReadOnly = parsed.GetValue(_readOnly),
        IsBatch = parsed.GetValue(_batch),
        ShowsStacks = parsed.GetValue(_verbose) || _node.LogLevelOf(parsed) is "trace" or "debug",
        IsQuiet = _node.LogLevelOf(parsed) is "error" or "fatal" or "panic",
        Files = parsed.GetValue(_files) ?? [],
        Commands = parsed.GetValue(_commands) ?? [],
        HistoryFile = parsed.GetValue(_history) ?? HistoryFile.UsualPath(_context.Environment),
    };
}
