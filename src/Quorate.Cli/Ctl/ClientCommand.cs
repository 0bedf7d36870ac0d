using System.CommandLine;
using System.CommandLine.Invocation;
using Quorate.Cli.Errors;
using Quorate.Cli.Network;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;
using Quorate.Client;

namespace Quorate.Cli.Ctl;

/// <summary>Runs the body of a client command and turns failures into one line and an exit code.</summary>
internal sealed class ClientCommand(
    ClientOptions options,
    CliContext context,
    Func<ParseResult, ClientCall, CancellationToken, Task<int>> body) : AsynchronousCommandLineAction
{
    public static void SetBody(
        Command command,
        ClientOptions options,
        CliContext context,
        Func<ParseResult, ClientCall, CancellationToken, Task<int>> body) =>
        command.Action = new ClientCommand(options, context, body);

    /// <inheritdoc/>
    public override async Task<int> InvokeAsync(ParseResult parseResult, CancellationToken cancellationToken = default)
    {
        try
        {
            var nodes = await ExpectedCluster.CheckAsync(options.Read(parseResult), context, cancellationToken);
            return await RunAsync(parseResult, nodes, shellNotation: null, cancellationToken);
        }
        catch (QuorateException e)
        {
            CommandError.Of(e).Print(context);
            return e.ExitCode;
        }
        catch (CommandException e)
        {
            CommandError.Of(e).Print(context);
            return e.ExitCode;
        }
        catch (OutOfMemoryException)
        {
            CommandError.OutOfMemory.Print(context);
            return ExitCodes.Error;
        }
    }

    /// <summary>Runs the command with the given connection options. Exceptions propagate to the caller.</summary>
    public async Task<int> RunAsync(
        ParseResult parsed, ConnectionOptions nodes, ByteNotation? shellNotation, CancellationToken cancellationToken)
    {
        await using var call = options.Begin(parsed, nodes, context, shellNotation);
        return await body(parsed, call, cancellationToken);
    }
}
