using Quorate.Cli.Terminal;

namespace Quorate.Cli.Shell;

/// <summary>The notes that follow the options in the help of <c>shell</c>.</summary>
internal static class ShellHelp
{
    public static void Write(HelpWriter help)
    {
        help.Heading("Input:");
        help.Paragraph(
            "At a terminal the shell shows a prompt; type `help` there to list commands. Otherwise it runs standard "
            + "input as a script. If a command fails, the shell prints the error, continues with the next line, and "
            + "exits with 1 at the end. A transaction in which a command failed commits nothing.",
            HelpWriter.Indent);
        help.Paragraph(
            "With -c or -f, the shell exits with 1 at the first failure. If all commands succeed, it shows a prompt at "
            + "a terminal (unless -n is given) or exits.",
            HelpWriter.Indent);
        help.Heading("Embedded node:");
        help.Paragraph(
            "With --raft-dir, a node runs inside the shell and stops with it. It accepts the Permazen-style and common "
            + "flags of `quorate serve --help`. `quorate --kv-mode --raft-dir ...` is short for `quorate shell` with "
            + "the same flags.",
            HelpWriter.Indent);
    }
}
