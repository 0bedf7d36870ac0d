using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Raft;

namespace Quorate.Server;

/// <summary>The name of a file in a backup's changes folder; see docs/format/changes.md.</summary>
/// <param name="Number">Orders the files of a folder, whatever the clocks of their writers show.</param>
/// <param name="TakenAt">The file has every write that was acknowledged by this time.</param>
/// <param name="Member">The member that wrote it.</param>
/// <param name="Revision">The revision of the store.</param>
/// <param name="IsBase">Whether it is a complete backup, and not an increment.</param>
/// <param name="IsGzip">Whether it is compressed.</param>
/// <param name="KeyId">The id of the key that encrypts it; null if it is not encrypted.</param>
internal sealed partial record ChangesName(
    long Number, DateTimeOffset TakenAt, NodeId Member, long Revision, bool IsBase, bool IsGzip, string? KeyId)
{
    public const string FolderSuffix = ".changes";

    private static readonly CultureInfo Plain = CultureInfo.InvariantCulture;

    /// <summary>Oldest first. Two leaders that overlap can use the same number.</summary>
    public static Comparer<ChangesName> Order { get; } = Comparer<ChangesName>.Create(static (one, other) =>
        (one.Number, one.Revision, one.TakenAt, one.Member.Value)
        .CompareTo((other.Number, other.Revision, other.TakenAt, other.Member.Value)));

    /// <summary>The name of a backup's changes folder, which is the same after gunzip or gpg.</summary>
    public static string FolderOf(string backup) => BackupSuffix().Replace(backup, "") + FolderSuffix;

    /// <summary>The backup that a folder belongs to, as if it were uncompressed; null for another folder.</summary>
    public static BackupName? BackupOf(string folder) => folder.EndsWith(FolderSuffix, StringComparison.Ordinal)
        ? BackupName.Parse($"{folder[..^FolderSuffix.Length]}.db")
            ?? BackupName.Parse($"{folder[..^FolderSuffix.Length]}.db.gpg")
        : null;

    /// <summary>Returns the names of the bases and increments in a listing, oldest first.</summary>
    public static List<ChangesName> Of(IEnumerable<StoredFile> files) =>
        [.. files.Select(static file => Parse(file.Name)).OfType<ChangesName>().Distinct().Order(Order)];

    /// <summary>Returns null if the name has another form.</summary>
    public static ChangesName? Parse(string name)
    {
        var match = Pattern().Match(name);
        var parts = match.Groups;
        if (!match.Success || !BackupName.TryParseTime(parts["time"].Value, out var time))
        {
            return null;
        }

        var parsed = new ChangesName(
            long.Parse(parts["number"].Value, Plain), time, new NodeId(Convert.ToUInt64(parts["member"].Value, 16)),
            long.TryParse(parts["revision"].Value, Plain, out var revision) ? revision : 0, parts["base"].Success,
            parts["gzip"].Success, parts["key"].Success ? parts["key"].Value : null);
        return parsed.ToString() == name ? parsed : null;
    }

    public override string ToString() =>
        $"{Number:D8}-{BackupName.FormatTime(TakenAt)}-{Member.Value:x16}-r{Revision}"
        + $"{(KeyId is null ? "" : $"-k{KeyId}")}.{(IsBase ? "db" : "inc")}{(IsGzip ? ".gz" : "")}"
        + (KeyId is null ? "" : ".gpg");

    [GeneratedRegex(
        @"^(?<number>[0-9]{8,18})-(?<time>[0-9TZ]+)-(?<member>[0-9a-f]{16})-r(?<revision>[1-9][0-9]*)"
        + @"(?:-k(?<key>[0-9a-f]{8}))?\.(?:(?<base>db)|inc)(?<gzip>\.gz)?(?:\.gpg)?\z")]
    private static partial Regex Pattern();

    [GeneratedRegex(@"\.db(\.gz)?(\.gpg)?\z")]
    private static partial Regex BackupSuffix();
}
