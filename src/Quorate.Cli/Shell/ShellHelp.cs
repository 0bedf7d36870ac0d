using System.CommandLine;
using System.CommandLine.Invocation;

namespace Quorate.Cli.Shell;

/// <summary>The help of <c>shell</c>: the parser's default help, followed by notes on input.</summary>
internal sealed class ShellHelp(SynchronousCommandLineAction usual) : SynchronousCommandLineAction
{
    private const string Notes =
        """
        Input:
          At a terminal the shell shows a prompt; type `help` there to list commands.
          Otherwise it runs standard input as a script. If a command fails, the shell
          prints the error, continues with the next line, and exits with 1 at the end.
          A transaction in which a command failed commits nothing.
          With -c or -f, the shell exits with 1 at the first failure. If all commands
          succeed, it shows a prompt at a terminal (unless -n is given) or exits.

        Embedded node:
          With --raft-dir, a node runs inside the shell and stops with it. It accepts
          the Permazen-style and common flags of `quorate serve --help`.
          `quorate --kv-mode --raft-dir ...` is short for `quorate shell` with the
          same flags.
        """;

    /// <inheritdoc/>
    public override int Invoke(ParseResult parseResult)
    {
        var code = usual.Invoke(parseResult);
        if (parseResult.CommandResult.Command.Name == ShellCommand.Name)
        {
            parseResult.InvocationConfiguration.Output.WriteLine(Notes);
        }

        return code;
    }
}
