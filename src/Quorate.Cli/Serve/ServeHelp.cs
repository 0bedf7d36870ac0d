using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Quorate.Cli.Common;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Spellings;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary>Prints the help of <c>serve</c>, grouped by flag style. Other commands use the default help.</summary>
internal sealed class ServeHelp(HelpAction usual) : SynchronousCommandLineAction
{
    private const int Width = 100;
    private const int FlagWidth = 38;

    private static (string Title, string Text, IReadOnlyList<ServeFlag> Flags)[] Groups =>
    [
        (
            "etcd style: quorate serve [--name NAME] [--initial-cluster NAME=URL,...] ...",
            "Without flags, starts a single-node cluster on ports 2379 and 2380. Most other etcd flags are accepted "
                + "and ignored; flags for a discovery service are rejected.",
            EtcdSpelling.BasicFlags),
        (
            "raftdb, hraftd and EASC style: quorate serve -id NAME -haddr ADDR -raddr ADDR [-join ADDR] DIR",
            "Starts a single-node cluster, or joins one with -join. DIR alone also selects this style, and its "
                + "ports. Implies --compat raftdb. With any flag below, accepts /join, /setup and /shutdown from "
                + "every host that can reach -haddr, unless --restrict-admin is given.",
            new RaftdbSpelling().Flags),
        (
            "Permazen style: quorate serve --raft-dir DIR --raft-identity NAME --raft-address HOST[:PORT]",
            "The node waits until `quorate raft-add` creates a cluster on it or adds it to one. It listens for "
                + "clients on a free loopback port, which it reuses after restarts.",
            new PermazenSpelling().Flags),
        (
            "balsa style: the variables HTTP_SERVER_PORT, RAFT_SERVER_PORT, RAFT_NODE_ID and RAFT_VOLUME_DIR",
            "Set all four and none of the flags above. Starts a single-node cluster on 127.0.0.1. Implies --compat "
                + "balsa.",
            []),
        (
            "Flags for every style:",
            "A DURATION needs a unit (500ms, 1m30s, 7d). MS is milliseconds or a duration. A SIZE is bytes or has a "
                + "unit (512MiB, 8GB).",
            []),
        .. SettingTable.Common.Select(static group => ($"{group.Title}:", "", ServeFlag.Of(group))),
        (
            "TLS flags, as in etcd:",
            "They apply to the URLs that start with https:// or unixs://. Files are in PEM format and are reloaded "
                + "when they change. `quorate cert` creates a set.",
            ServeFlag.Of(SettingTable.Tls)),
    ];

    /// <inheritdoc/>
    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command.Name != ServeCommand.Name)
        {
            return usual.Invoke(parseResult);
        }

        Write(parseResult.InvocationConfiguration.Output);
        return ExitCodes.Ok;
    }

    private static void Write(TextWriter output)
    {
        output.WriteLine("Description:");
        Wrap(
            output, "  ",
            "Run one node. It accepts the flags of several systems; -flag and --flag are the same. Bootstrap flags "
            + "do not change the membership once the data directory is initialized.");
        foreach (var (title, text, flags) in Groups)
        {
            output.WriteLine();
            output.WriteLine(title);
            if (text.Length > 0)
            {
                Wrap(output, "  ", text);
            }

            foreach (var flag in flags)
            {
                WriteFlag(output, flag.IsSwitch ? flag.Written : $"{flag.Written} {flag.Value}", flag.Help);
            }
        }

        WriteFlag(output, "--verbose", "Print stack traces with errors.");
        WriteFlag(output, "--version", "Print the versions of the etcd API and of Quorate.");
        WriteFlag(output, "-h, --help", "Show this help.");
        output.WriteLine();
        Wrap(
            output, "",
            "The etcd-style and common flags are also environment variables: --data-dir is QUORATE_DATA_DIR or "
            + "ETCD_DATA_DIR. Precedence, highest first: flags, QUORATE_*, ETCD_*, the config file.");
    }

    private static void WriteFlag(TextWriter output, string flag, string description)
    {
        var first = $"  {flag} ";
        if (first.Length > FlagWidth)
        {
            output.WriteLine(first.TrimEnd());
            first = "";
        }

        Wrap(output, first.PadRight(FlagWidth), description);
    }

    // Wraps help text between words, but keeps "[default: ...]" on one line if it fits.
    private static void Wrap(TextWriter output, string first, string text)
    {
        var parts = text.Split(" [default: ");
        var defaults = parts.Skip(1).Select(value => $"[default: {value}")
            .SelectMany(value => first.Length + value.Length > Width ? value.Split(' ') : [value]);
        var line = first;
        foreach (var word in parts[0].Split(' ').Concat(defaults))
        {
            if (line.Length + word.Length > Width)
            {
                output.WriteLine(line.TrimEnd());
                line = new string(' ', first.Length);
            }

            line += $"{word} ";
        }

        output.WriteLine(line.TrimEnd());
    }
}
