using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Spellings;
using Quorate.Cli.Terminal;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary>Writes the help of <c>serve</c>, grouped by flag style.</summary>
internal static class ServeHelp
{
    private static (string Title, string Text, IReadOnlyList<ServeFlag> Flags)[] Groups =>
    [
        (
            "etcd style:\n  quorate serve [--name NAME] [--initial-cluster NAME=URL,...] ...",
            "Without flags, starts a single-node cluster on ports 2379 and 2380. Most other etcd flags are accepted "
                + "and ignored; flags for a discovery service are rejected.",
            EtcdSpelling.BasicFlags),
        (
            "raftdb, hraftd and EASC style:\n  quorate serve -id NAME -haddr ADDR -raddr ADDR [-join ADDR] DIR",
            "Starts a single-node cluster, or joins one with -join. DIR alone also selects this style, and its "
                + "ports. Implies --compat raftdb. With any flag below, accepts /join, /setup and /shutdown from "
                + "every host that can reach -haddr, unless --restrict-admin is given.",
            new RaftdbSpelling().Flags),
        (
            "Permazen style:\n  quorate serve --raft-dir DIR --raft-identity NAME --raft-address HOST[:PORT]",
            "The node waits until `quorate raft-add` creates a cluster on it or adds it to one. It listens for "
                + "clients on a free loopback port, which it reuses after restarts.",
            new PermazenSpelling().Flags),
        (
            "balsa style:",
            "Set the variables HTTP_SERVER_PORT, RAFT_SERVER_PORT, RAFT_NODE_ID and RAFT_VOLUME_DIR, and none of the "
                + "flags above. Starts a single-node cluster on 127.0.0.1. Implies --compat balsa.",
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

    public static void Write(HelpWriter help)
    {
        help.Paragraph(
            "Run one node. It accepts the flags of several systems; -flag and --flag are the same. Bootstrap flags "
            + "do not change the membership once the data directory is initialized.");
        foreach (var (title, text, flags) in Groups)
        {
            help.Line();
            foreach (var line in title.Split('\n'))
            {
                help.Line(line);
            }

            if (text.Length > 0)
            {
                help.Paragraph(text, HelpWriter.Indent);
            }

            foreach (var flag in flags)
            {
                help.Term(flag.IsSwitch ? flag.Written : $"{flag.Written} {flag.Value}", flag.Help);
            }
        }

        help.Heading("Other flags:");
        help.Term("--verbose", "Print stack traces with errors.");
        help.Term("--version", "Print the versions of the etcd API and of Quorate.");
        help.Term("-h, --help", "Show this help.");
        help.Heading(
            "The etcd-style and common flags are also environment variables: --data-dir is QUORATE_DATA_DIR or "
            + "ETCD_DATA_DIR. Precedence, highest first: flags, QUORATE_*, ETCD_*, the config file.");
    }
}
