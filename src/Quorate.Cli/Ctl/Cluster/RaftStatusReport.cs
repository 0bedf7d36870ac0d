using System.Globalization;
using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>
/// Prints one node in the layout of Permazen's <c>raft-status</c>. It omits what Quorate does not have: a per-node
/// transaction timeout, individual log entries, and the commit index last sent to each follower.
/// </summary>
internal sealed class RaftStatusReport(TextWriter output, NodeStatus status, MemberList list)
{
    private const string Unconfigured = "Unconfigured";

    private static readonly TableColumn[] TransactionColumns =
        [new("  ID"), new("State"), new("Type"), new("Consistency"), new("Base"), new("Holds"), new("Label")];

    private bool Leads => status.Role == "leader";

    /// <summary>Prints the sections that apply to the node's role.</summary>
    public void Print(DateTimeOffset now)
    {
        PrintConfiguration();
        PrintCluster();
        PrintState(now);
        if (Leads)
        {
            PrintLeader();
        }
        else if (status.Role == "candidate")
        {
            Title("Candidate Info");
            Line("Votes Required", $"{status.VotesRequired}");
            Line("Votes Received", $"{status.VotesGranted}");
        }
        else
        {
            PrintFollower();
        }
    }

    /// <summary>Prints the final section, which lists open transactions.</summary>
    /// <param name="own">The calling shell's transaction, if any.</param>
    /// <param name="known">The node's transaction state; null if it is unavailable.</param>
    public void PrintTransactions(ITransaction? own, TransactionsAnswer? known)
    {
        Title("Open Transactions");
        Line("Last linearizable commit", known?.LastLinearizable is { } last
            ? Date(last.ToLocalTime())
            : known is null ? "Unknown" : "Never");
        var claims = (known?.Claims ?? []).ToLookup(claim => claim.Id);
        List<string[]> rows = own is null ? [] : [RowOf(own, claims[own.Id])];
        rows.AddRange(claims.Where(held => held.Key != own?.Id).Select(held => (string[])
        [
            $"  {held.Key:x16}", "Open", "-", IsolationNames.Of(Isolation.Linearizable),
            $"{held.Max(claim => claim.Revision)}", KindsOf(held), TablePrinter.Word(held.First().Label),
        ]));
        Line("Open transactions", known is null && own is null ? "Unknown" : $"{rows.Count}");
        output.WriteLine();
        if (rows.Count > 0)
        {
            output.WriteLine(string.Join('\n', TableText.Lay(TransactionColumns, rows, int.MaxValue)));
            output.WriteLine();
        }
    }

    private static string[] RowOf(ITransaction own, IEnumerable<TransactionClaim> claims) =>
    [
        $"* {own.Id:x16}", $"{own.State}", own.Options.IsReadOnly ? "R/O" : "R/W",
        IsolationNames.Of(own.Basis?.Isolation ?? own.Options.Isolation), $"{own.Basis?.Revision ?? 0}",
        KindsOf(claims), TablePrinter.Word(own.Options.Label),
    ];

    private static string KindsOf(IEnumerable<TransactionClaim> claims) =>
        TablePrinter.Word(string.Join(',', claims.Select(claim => claim.Reserved.Count > 0 ? "priority" : "pin")));

    private static string Date(DateTimeOffset time) =>
        time.ToString("yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);

    private void PrintConfiguration()
    {
        Title("Configuration");
        Line("Log directory", status.InMemory ? "None (in memory)" : status.Directory ?? "Unknown");
        Line("Min election timeout", SpanText.OfMilliseconds(status.ElectionMs));
        Line("Max election timeout", SpanText.OfMilliseconds(status.ElectionMaxMs));
        Line("Heartbeat timeout", SpanText.OfMilliseconds(status.HeartbeatMs));
        Line("Commit timeout", SpanText.OfMilliseconds(status.RequestTimeoutMs));
        Line("Follower probing enabled", "Yes");
    }

    private void PrintCluster()
    {
        Title("Cluster Info");
        Line("Cluster identity", Quoted(status.Me?.Name));
        Line("Cluster ID", status.IsUnconfigured ? Unconfigured : status.ClusterId ?? "Unknown");
        Line("Node is cluster member", YesOrNo(list.Members.Any(IsMe)));
        if (status.IsUnconfigured)
        {
            Line("Cluster configuration", Unconfigured);
            return;
        }

        output.WriteLine("Cluster configuration:");
        output.WriteLine();
        output.WriteLine("  Identity         Address");
        output.WriteLine("  --------         -------");
        foreach (var member in list.Members)
        {
            var named = member.Name.Length > 0 ? Quoted(member.Name) : member.Id;
            var address = PeerUrls.ToAddresses(member.PeerUrls);
            var notVoting = member.IsVoter ? "" : $" ({member.State})";
            output.WriteLine(TablePrinter.Printable($"{(IsMe(member) ? '*' : ' ')} {named,-16} {address}{notVoting}"));
        }
    }

    private void PrintState(DateTimeOffset now)
    {
        Title("Raft State");
        Line("Last applied log entry", $"{status.HashIndex}t{status.HashTerm}");
        Line("Commit Index", $"{status.Commit}");
        Line("Current term", $"{status.Term}");
        if (status.TermMs is { } age)
        {
            var started = Date(now - TimeSpan.FromMilliseconds(age));
            Line("Term started", $"{started} ({SpanText.OfMilliseconds(age)} ago)");
        }

        Line("Current Role", RoleName());
        Line("Unapplied memory usage", SizeText.Of(status.Unapplied));
        Line("Unapplied log entries", $"{status.Last - Math.Min(status.Last, status.HashIndex)}");
        if (list.IsChanging)
        {
            Line("Config change", "In progress");
        }
    }

    // Permazen has no pre-candidate role. It shows such a node as a follower that is probing for an election.
    private string RoleName() => status.Role switch
    {
        "leader" => "LEADER",
        "candidate" => "CANDIDATE",
        _ => "FOLLOWER",
    };

    private void PrintLeader()
    {
        Title("Leader Info");

        // Quorate has no leader lease: a quorum confirms reads, so safety does not depend on clocks.
        Line("Lease Timeout", "Not established");
        Line("Followers", $"{status.Followers.Count}");
        if (status.Followers.Count == 0)
        {
            return;
        }

        output.WriteLine();
        output.WriteLine("  Identity         Status   Match      Next       Timestamp");
        output.WriteLine("  --------         ------   -----      ----       ---------");
        foreach (var follower in status.Followers)
        {
            var contact = follower.LastContactMs is { } age ? $"{SpanText.OfMilliseconds(age)} ago" : "Never";
            output.WriteLine(TablePrinter.Printable(
                $"  {Quoted(follower.Name),-16} {StatusOf(follower),-8} {follower.Match,-10} {follower.Next,-10} "
                + contact));
        }
    }

    private static string StatusOf(FollowerStatus follower) => follower.State switch
    {
        "snapshot" => "Snapshot",
        "replicate" => "Synced",
        null => "Unknown",
        _ => "No Sync",
    };

    private void PrintFollower()
    {
        Title("Follower Info");
        Line("Leader Identity", string.IsNullOrEmpty(status.Leader?.Name) ? "Unknown" : Quoted(status.Leader.Name));
        Line("Leader Address", string.IsNullOrEmpty(status.Leader?.Address) ? "Unknown" : status.Leader.Address);
        Line("Voted For", status.VotedFor is { } name ? Quoted(name) : "Nobody");
        Line(
            "Election timer running",
            status.ElectionTimerMs is { } left ? $"Yes; expires in {left}ms" : "No");
        Line(
            "Election nodes probed",
            status.Role == "pre-candidate" ? $"{status.VotesGranted} / {status.VotesRequired}" : "Not probing");
    }

    private void Title(string title)
    {
        output.WriteLine();
        output.WriteLine(title);
        output.WriteLine(new string('=', title.Length));
        output.WriteLine();
    }

    private void Line(string label, string value) =>
        output.WriteLine($"{label,-24}: {TablePrinter.Printable(value)}");

    private bool IsMe(MemberDetails member) => member.Id == status.MemberId;

    private static string Quoted(string? text) => $"\"{text}\"";

    private static string YesOrNo(bool value) => value ? "Yes" : "No";
}
