namespace Quorate.Cli.Help;

/// <summary>The top-level commands by task, in the order in which the help lists them.</summary>
internal static class CommandGroups
{
    public static IReadOnlyList<(string Title, string[] Names)> All { get; } =
    [
        ("Get started", ["dev", "serve", "shell", "learn"]),
        ("Read and write keys", ["put", "get", "ls", "del", "txn", "watch", "cp", "mv", "import", "export", "exec"]),
        ("Review and undo changes", ["history", "diff", "revert", "purge-history"]),
        ("Coordinate processes", ["lease", "lock", "locks", "elect"]),
        ("Monitor a cluster", ["status", "top", "endpoint", "alarm", "check"]),
        ("Manage a cluster", ["member", "leader", "move-leader", "policy", "compact", "defrag"]),
        ("Secure a cluster", ["cert", "auth", "user", "role"]),
        ("Back up and recover", ["snapshot", "make-mirror", "db", "readdress", "recover", "reset"]),
        ("Permazen commands", ["raft-add", "raft-remove", "raft-step-down", "raft-start-election", "raft-status"]),
        ("Other commands", ["completion", "help", "version"]),
    ];
}
