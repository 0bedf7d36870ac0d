namespace Quorate.Server;

/// <summary>What a problem means for the cluster, from the least to the most serious.</summary>
internal enum Severity
{
    /// <summary>Advice, which leaves the cluster healthy.</summary>
    Notice,
    Degraded,
    Unwritable,
}

/// <summary>
/// The table of all health problems. Each code is a heading of docs/troubleshooting/troubleshooting.md, and has a rule
/// in deploy/monitoring/alerts.yaml or a reason why it has none.
/// </summary>
/// <param name="Code">The name in JSON, which programs depend on.</param>
/// <param name="Severity">What it means for the verdict.</param>
internal sealed record ProblemKind(string Code, Severity Severity)
{
    private const string NeedsComparison = "it is found by comparing settings that the members do not export";
    private const string IsAdvice = "it is advice about a setting, which may be intended";

    private static readonly List<ProblemKind> Rows = [];

    public static ProblemKind QuorumLost { get; } = Alerts("quorum_lost", Severity.Unwritable, "NoLeader");
    public static ProblemKind NoLeader { get; } = Alerts("no_leader", Severity.Unwritable, "NoLeader");
    public static ProblemKind QuorumStalled { get; } = Alerts("quorum_stalled", Severity.Unwritable, "QuorumStalled");
    public static ProblemKind NoSpace { get; } = Alerts("no_space", Severity.Unwritable, "PutsRejected");
    public static ProblemKind NoWritableMember { get; } = Alerts("no_writable_member", Severity.Unwritable, "DiskFull");

    public static ProblemKind SeparateClusters { get; } = Silent(
        "separate_clusters", Severity.Degraded, "it depends on the endpoints that a client lists");
    public static ProblemKind BackupKeysDiffer { get; } = Silent(
        "backup_keys_differ", Severity.Degraded, NeedsComparison);
    public static ProblemKind BackupChangesDiffer { get; } = Silent(
        "backup_changes_differ", Severity.Degraded, NeedsComparison);
    public static ProblemKind MemberDown { get; } = Alerts("member_down", Severity.Degraded, "MemberDown");
    public static ProblemKind MemberStalled { get; } = Alerts("member_stalled", Severity.Degraded, "MemberStalled");
    public static ProblemKind LinkBroken { get; } = Alerts("link_broken", Severity.Degraded, "PeerDisconnected");
    public static ProblemKind NoStatus { get; } = Alerts("no_status", Severity.Degraded, "MemberDown");

    public static ProblemKind NotServing { get; } = Alerts("not_serving", Severity.Degraded, "RequestsFailing");
    public static ProblemKind Corrupt { get; } = Alerts("corrupt", Severity.Degraded, "Corruption");
    public static ProblemKind DamagedFiles { get; } = Alerts("damaged_files", Severity.Degraded, "DamagedFiles");
    public static ProblemKind WalGap { get; } = Alerts("wal_gap", Severity.Degraded, "WalGap");
    public static ProblemKind DiskFull { get; } = Alerts("disk_full", Severity.Degraded, "DiskFull");
    public static ProblemKind PutsStalled { get; } = Alerts("puts_stalled", Severity.Degraded, "PutsStalled");
    public static ProblemKind BackupFailing { get; } = Alerts("backup_failing", Severity.Degraded, "BackupFailing");
    public static ProblemKind BackupKeyExposed { get; } = Silent(
        "backup_key_exposed", Severity.Degraded, "it is a setting, which cannot change after startup has logged it");
    public static ProblemKind AuditFailing { get; } = Alerts("audit_failing", Severity.Degraded, "AuditLogFailing");
    public static ProblemKind QuotaLow { get; } = Alerts("quota_nearly_full", Severity.Degraded, "QuotaNearlyFull");
    public static ProblemKind MemoryLow { get; } = Alerts("memory_nearly_full", Severity.Degraded, "MemoryNearlyFull");
    public static ProblemKind DiskLow { get; } = Alerts("disk_nearly_full", Severity.Degraded, "DiskNearlyFull");
    public static ProblemKind CertificateExpiring { get; } = Alerts(
        "certificate_expiring", Severity.Degraded, "CertificateExpiring");

    public static ProblemKind ElectionTimeoutShort { get; } = Alerts(
        "election_timeout_short", Severity.Notice, "SlowPeer");
    public static ProblemKind BackupsShared { get; } = Silent("backups_shared", Severity.Notice, IsAdvice);
    public static ProblemKind Insecure { get; } = Silent("insecure", Severity.Notice, IsAdvice);

    public static IReadOnlyList<ProblemKind> All => Rows;

    /// <summary>The name of the alert that reports it; null if there is none.</summary>
    public string? Alert { get; private init; }

    /// <summary>Why no alert reports it.</summary>
    public string? WhyNoAlert { get; private init; }

    private static ProblemKind Alerts(string code, Severity severity, string alert) =>
        Add(new(code, severity) { Alert = $"Quorate{alert}" });

    private static ProblemKind Silent(string code, Severity severity, string reason) =>
        Add(new(code, severity) { WhyNoAlert = reason });

    private static ProblemKind Add(ProblemKind kind)
    {
        Rows.Add(kind);
        return kind;
    }
}

/// <summary>One finding of a health check.</summary>
/// <param name="Kind">Its row in the table.</param>
/// <param name="Text">The cause, and often the next step.</param>
/// <param name="Member">The member or endpoint that has it; null if it is the cluster's.</param>
internal sealed record ClusterProblem(ProblemKind Kind, string Text, string? Member = null)
{
    public override string ToString() => Member is null ? Text : $"{Member}: {Text}";
}
