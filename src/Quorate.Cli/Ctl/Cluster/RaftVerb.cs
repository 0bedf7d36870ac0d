using System.CommandLine;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>A <c>raft-...</c> command, defined once for both the command line and the shell.</summary>
/// <param name="Syntax">The command's name, description and arguments.</param>
/// <param name="RunAsync">Runs the command and returns the exit code.</param>
internal sealed record RaftVerb(Command Syntax, Func<ParseResult, ClientCall, CancellationToken, Task<int>> RunAsync)
{
    /// <summary>The preformatted text for the shell's help.</summary>
    public required string Details { get; init; }

    /// <summary>Usage examples; null if the name alone is enough.</summary>
    public string? Examples { get; init; }

    /// <summary>Whether the command changes the membership.</summary>
    public bool ChangesMembers { get; init; }

    /// <summary>Creates the command for use outside the shell, adding the shared client options.</summary>
    public Command ToCommand(CliContext context)
    {
        var options = new ClientOptions(context);
        options.AddTo(Syntax);
        Syntax.Description = $"{Syntax.Description?.TrimEnd('.')} (Permazen syntax).";
        ClientCommand.SetBody(Syntax, options, context, RunAsync);
        return Syntax;
    }
}
