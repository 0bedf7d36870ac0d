using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Quorate.Cli.Errors;
using Quorate.Cli.Network;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Cli.Text;
using Shared;

namespace Quorate.Cli.Learn;

/// <summary><c>quorate learn</c>: lessons and a lab in the browser, on real Raft cores with a virtual clock.</summary>
internal static class LearnCommand
{
    private const int DefaultPort = 2399;

    public static Command Create(CliContext context)
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "A scenario file to open, such as a run that the lab has saved.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var port = NumberOption.Create(
            "--port", $"Listen on this port of 127.0.0.1. [default: {DefaultPort}, or any free port if it is in use]",
            most: IPEndPoint.MaxPort);
        var export = new Option<string?>("--export")
        {
            Description = "Write FILE, or else all lessons, to one HTML file that plays offline, and exit.",
            HelpName = "HTML",
        };
        var command = new Command("learn", "Learn Raft step by step in your browser.") { file, port, export };
        command.SetAction(parsed =>
        {
            try
            {
                int? asked = parsed.GetResult(port) is null ? null : (int)parsed.GetValue(port);
                var target = ReadTarget(parsed.GetValue(export), hasPort: asked is not null, context);
                var loaded = parsed.GetValue(file) is { } path ? Load(path, context) : null;
                if (target is null)
                {
                    Serve(asked, loaded is null ? Catalog.BuiltIn() : [loaded, .. Catalog.BuiltIn()], context);
                }
                else
                {
                    Export(target, loaded is null ? Catalog.BuiltIn().Where(one => one.IsLesson) : [loaded], context);
                }

                return ExitCodes.Ok;
            }
            catch (CommandException e)
            {
                CommandError.Of(e).Print(context, "quorate learn");
                return e.ExitCode;
            }
        });
        return command;
    }

    // Requiring the extension keeps a swapped argument from overwriting a scenario.
    private static string? ReadTarget(string? path, bool hasPort, CliContext context) =>
        path is null ? null
        : hasPort ? throw CommandException.Usage("--export starts no server; omit --port")
        : Path.GetExtension(path).ToLowerInvariant() is ".html" or ".htm"
            ? HomePath.ExpandNew("--export", path, context.Environment)
        : throw CommandException.Usage($"--export '{path}' must be a file name that ends in .html");

    private static CatalogEntry Load(string path, CliContext context)
    {
        path = HomePath.Expand(path, context.Environment);
        if (!File.Exists(path))
        {
            throw new CommandException($"'{path}' {(Directory.Exists(path) ? "is a directory" : "does not exist")}");
        }

        try
        {
            using var stream = File.OpenRead(path);
            var text = ScenarioFile.ReadAsync(stream, CancellationToken.None).GetAwaiter().GetResult();
            Recorder.Record(ScenarioFile.Parse(text));
            return Catalog.EntryOf("file", text, Path.GetFileName(path));
        }
        catch (Exception e) when (e is ScenarioException or IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"cannot load {path}: {e.Message}");
        }
    }

    private static void Export(string path, IEnumerable<CatalogEntry> entries, CliContext context)
    {
        try
        {
            File.WriteAllText(path, OfflinePage.Of(entries));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"cannot write {path}: {e.Message}");
        }

        context.Out.WriteLine(TerminalText.Escape($"Wrote {path}. Open it in a browser; it needs no server."));
    }

    private static void Serve(int? port, CatalogEntry[] catalog, CliContext context)
    {
        using var stopped = new ManualResetEventSlim();
        using var signals = context.OnStop(stopped.Set);
        using var server = Bind(port ?? DefaultPort, isRequired: port is not null);
        server.Start(new LearnRoutes(catalog).HandleAsync);
        context.Out.WriteLine($"Open {server.Url} in your browser. Press Ctrl-C to stop.");
        context.Out.Flush();
        stopped.Wait();
    }

    private static LoopbackServer Bind(int port, bool isRequired)
    {
        try
        {
            return new LoopbackServer(port, LearnRoutes.Page);
        }
        catch (SocketException e)
        {
            return isRequired
                ? throw new CommandException(
                    $"{PortOwner.WhyTaken(IPAddress.Loopback, port) ?? e.Message}; choose another --port, or omit it")
                : Bind(port: 0, isRequired: true);
        }
    }
}
