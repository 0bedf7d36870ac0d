using System.CommandLine;

namespace Quorate.Cli.Help;

/// <summary>A command line without the program's name, and what it does.</summary>
internal sealed record CommandExample(string Arguments, string Comment)
{
    /// <summary>What the command reads from standard input, as a format for printf.</summary>
    public string? Input { get; init; }

    public string ToLine(string program) =>
        Input is null ? $"{program} {Arguments}" : $"printf '{Input}' | {program} {Arguments}";
}

/// <summary>The examples in the help and in the command reference.</summary>
/// <remarks>
/// An example must be safe to paste into a terminal that is connected to a real cluster. So examples change only keys,
/// users and files named "example", name members and hosts that do not exist, and never skip a confirmation.
/// </remarks>
internal static class CommandExamples
{
    private const string Lease = "694d7b3c5e1f2a04";

    private static readonly CommandExample[] OfProgram =
    [
        new("dev", "Start a local cluster"),
        new("put example/color green", "In another terminal, set a key"),
        new("get example/color", "Read it back"),
    ];

    private static readonly CommandExample[] OfCommands =
    [
        new("dev", "Start three nodes in a temporary directory"),
        new("dev --nodes 5 --port-base 7000 --data-dir example-cluster", "Start five nodes on other ports"),
        new("serve --name n1 --data-dir example.quorate", "Run a single-node cluster on localhost:2379"),
        new("shell", "Open a prompt"),
        new("shell -n -c 'begin; put example/a 1; put example/b 2; commit'", "Run a transaction and exit"),
        new("learn", "Serve the lessons, and print their URL"),
        new("learn example.golden", "Open a run that you saved"),
        new("learn --export example.html", "Write all lessons to one page that works offline"),

        new("put example/color green", "Set a key"),
        new("put example/session active --ttl 30s", "Set a key that expires after 30 seconds"),
        new("put example/owner ada --if-absent", "Create a key, or exit with code 4 if it exists"),
        new("put example/color blue --if-revision 42", "Replace a key unless it has changed since you read it"),
        new("get example/color", "Read a key"),
        new("get example/ --prefix --keys-only", "List the keys under a prefix"),
        new("get 'example/*/health' --match", "Read the keys that match a pattern"),
        new("ls", "List the top level"),
        new("ls example/", "List the keys and folders in a folder"),
        new("ls example/ --at 10m", "List them as they were ten minutes ago"),
        new("del example/color", "Delete a key"),
        new("txn --interactive", "Enter the conditions and requests at a prompt"),
        new("txn", "Create a key if it does not exist yet")
        {
            Input = """mod("example") = "0"\n\nput example 1\n""",
        },
        new("txn conflicts", "Find the keys on which transactions conflict"),
        new("watch example/ --prefix", "Print each change under a prefix"),
        new("watch example/ --prefix --initial", "Print the current values first"),
        new("watch 'example/*' --match", "Watch a folder's keys, but not its subfolders"),
        new("watch example/color -- printenv QUORATE_WATCH_VALUE", "Run a command for each change"),
        new(
            "watch example/ --prefix --initial --settle 2s -- ./example.sh",
            "Run a command at the start, and once for each burst of changes"),
        new("cp example/blue/ example/green/ --prefix --dry-run", "Preview copying a prefix"),
        new("mv example/color example/shade --dry-run", "Preview renaming a key"),
        new("import example.yaml --prefix example/ --dry-run", "Preview what a file would change"),
        new("import example-dir --prefix example/ --dry-run", "Preview storing each file of a directory as a key"),
        new("import example.json --label prod --prefix example/ --dry-run", "Preview one label of an Azure export"),
        new("export --prefix example/ --format yaml", "Print the keys under a prefix as YAML"),
        new("export --prefix example/ --like example.yaml", "Print them with the structure and types of a file"),
        new("export example-dir/ --prefix example/ --dry-run", "Preview writing each key to a file"),
        new("exec example/ -- printenv color", "Run a command with the key example/color as a variable"),
        new("exec example/base/ example/prod/ --restart -- ./example-server", "Restart a server when a key changes"),

        new("history example/ --prefix --since 1h", "Show the last hour's changes under a prefix"),
        new("diff example/ --from 10m", "Show what has changed in the last ten minutes"),
        new("diff example/blue/ example/green/", "Show how two folders differ"),
        new("revert example/ --to 10m --dry-run", "Preview returning a prefix to its state ten minutes ago"),
        new("purge-history example/password", "Discard a key's old values, after a confirmation"),

        new("lease grant 60", "Create a lease that expires after 60 seconds"),
        new($"lease revoke {Lease}", "Revoke a lease by the ID that `lease grant` printed"),
        new($"lease timetolive {Lease} --keys", "Show a lease's remaining time and its keys"),
        new("lease list", "List the IDs of all leases"),
        new($"lease keep-alive {Lease} --once", "Renew a lease once"),
        new("lock example/job -- sleep 5", "Hold a lock while a command runs"),
        new("lock example/job --try -- date", "Skip the command if the lock is held"),
        new("lock example/builds --limit 3 -- sleep 5", "Let at most three such commands run at once"),
        new("locks", "Show who holds each lock, and how many callers are waiting"),
        new("locks example/", "Show only the locks under a prefix"),
        new("elect example/primary host-a", "Campaign with the value host-a"),
        new("elect example/primary --listen", "Print each new leader"),

        new("status", "Show each member and the quorum"),
        new("status --check", "Check the cluster's health from a script"),
        new("top --by bytes", "Find the clients that transfer the most data"),
        new("endpoint health --cluster", "Check every member"),
        new("endpoint status --cluster -w table", "Compare the members in a table"),
        new("endpoint hashkv --cluster", "Compare the members' data"),
        new("alarm list", "Check whether an alarm is blocking writes"),
        new("alarm disarm", "Allow writes again, after you have fixed the cause of each alarm"),
        new("check perf --duration 10s", "Write 150 test keys per second for ten seconds"),
        new("check datascale --load s", "Measure the memory that 10,000 test keys use"),

        new("member list", "List the members and their URLs"),
        new("member add new-node --peer-urls http://new.example:2380", "Add a node that is already running"),
        new("member remove old-node", "Remove the member named old-node"),
        new("member remove old-node --drain 12s", "First give load balancers time to stop using it"),
        new("member update old-node --peer-urls http://new.example:2380", "Record that a member has moved"),
        new("member promote new-node", "Let the learner named new-node vote"),
        new("member replace old-node --peer-urls http://new.example:2380", "Replace a failed member"),
        new("leader", "Show the leader"),
        new("leader transfer new-node", "Make the member named new-node the leader"),
        new("leader step-down", "Move leadership away before you restart the leader"),
        new("move-leader new-node", "Make the member named new-node the leader"),
        new("policy set example/ --keep-history 7d --max-keys 1000", "Keep a week of history, and limit the keys"),
        new("policy set --for-user example --max-requests-per-second 100", "Limit a user's request rate"),
        new("policy get example/", "Show how close a prefix is to its limits"),
        new("policy list", "List the policies of all prefixes and users"),
        new("policy delete example/", "Remove the policy of a prefix"),
        new("compact 2", "Discard the history before revision 2; a compaction cannot be undone"),
        new("defrag --cluster", "Wait until every member has freed its compacted history"),

        new("cert --dir example-certs", "Create certificates for three local nodes and root"),
        new("cert --dir example-certs --node n4=n4.example --client example", "Add a node and a user"),
        new("cert revoke --dir example-certs --client example", "Revoke a user's certificate"),
        new("auth status", "Check whether clients must log in"),
        new("auth enable --user root", "Once every client has credentials, reject those without any"),
        new("auth disable --user root", "Let every client read and write all keys; asks for root's password"),
        new("user add example", "Add a user, and enter the password at a prompt"),
        new("user delete example", "Delete the user named example"),
        new("user get example --detail", "Show what a user may access"),
        new("user list --user root", "Log in as root and list the users"),
        new("user passwd example", "Enter a new password at a prompt"),
        new("user grant-role example example-reader", "Give the user example the role example-reader"),
        new("user revoke-role example example-reader", "Take the role example-reader from the user example"),
        new("role add example-reader", "Add a role"),
        new("role delete example-reader", "Delete the role named example-reader"),
        new("role get example-reader", "Show which keys a role may access"),
        new("role list --user root", "Log in as root and list the roles"),
        new("role grant-permission example-reader read example/ --prefix", "Let a role read a prefix"),
        new("role revoke-permission example-reader example/ --prefix", "Revoke a role's access to a prefix"),

        new("snapshot save example.db", "Back up the cluster to a file"),
        new("snapshot list .", "List the backups in the current directory"),
        new("snapshot status example.db", "Check that a backup is intact"),
        new("snapshot save example.db --with-members", "Also save the member list"),
        new("snapshot members example.db", "Print that list for --initial-cluster"),
        new("snapshot verify example.db", "Prove that a backup, or a --backup-dir, can be restored"),
        new("snapshot merge example.db example-merged.db", "Add later changes; a --backup-dir gives its newest state"),
        new("snapshot restore example.db --data-dir example.quorate", "Create a data directory for a single node"),
        new("make-mirror standby.example:2379 --prefix example/ --verify", "Compare a prefix on two clusters"),
        new("make-mirror standby.example:2379 --prefix example/", "Mirror that prefix"),
        new("db inspect example.db --depth 1", "Show the largest top-level prefixes in a backup"),
        new("db verify example.quorate", "Check a data directory without changing it"),
        new("db salvage example.quorate example-salvaged.db", "Save the readable keys to a new backup"),
        new("readdress --data-dir example.quorate n1=http://new.example:2380", "Move a single-node cluster"),
        new("recover --data-dir example.quorate", "Show what a recovery would do, and ask for confirmation"),
        new("reset --data-dir example.quorate", "Show what would be erased, and ask for confirmation"),

        new("raft-add new-node new.example:9660", "Add the node that listens at new.example:9660"),
        new("raft-remove old-node", "Remove the member named old-node"),
        new("raft-step-down --endpoints 127.0.0.1:2379", "Make this node give up its leadership"),
        new("raft-start-election --endpoints 127.0.0.1:22379", "Make this node campaign"),
        new("raft-status --endpoints 127.0.0.1:22379", "Show this node's term, log and peers"),

        new("completion bash", "Print the script for bash"),
        new("help member add", "Show the help of a subcommand"),
        new($"help {HelpPrinter.ConnectionTopic}", "Show the options for endpoints, TLS and credentials"),
        new("version", "Print both versions"),
    ];

    /// <summary>The examples of a command, without those of its subcommands.</summary>
    public static IReadOnlyList<CommandExample> Of(Command command) => !command.Parents.Any()
        ? OfProgram
        : [.. Below(command).Except(command.Subcommands.SelectMany(Below))];

    /// <summary>The examples in a command's help. A command without its own shows one of a subcommand.</summary>
    public static IReadOnlyList<CommandExample> ForHelp(Command command) =>
        Of(command) is { Count: > 0 } own ? own : [.. Below(command).Take(1)];

    private static IEnumerable<CommandExample> Below(Command command)
    {
        var path = HelpSyntax.PathOf(command);
        return OfCommands.Where(example => example.Arguments.Split(' ').Take(path.Length).SequenceEqual(path));
    }
}
