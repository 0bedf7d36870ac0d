using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Raft;

namespace Quorate.Server;

/// <summary>The file name of a scheduled backup.</summary>
/// <param name="Member">The member that wrote it.</param>
/// <param name="Directory">The low bits of that member's data directory id; null in names of earlier builds.</param>
/// <param name="TakenAt">When it was started.</param>
/// <param name="Revision">The revision of the store.</param>
/// <param name="IsGzip">Whether it is compressed.</param>
/// <param name="KeyId">The id of the key that encrypts it; null if it is not encrypted.</param>
internal sealed partial record BackupName(
    NodeId Member, uint? Directory, DateTimeOffset TakenAt, long Revision, bool IsGzip, string? KeyId = null)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private static readonly CultureInfo Plain = CultureInfo.InvariantCulture;

    /// <summary>Parses the file name of a scheduled backup. Returns null if the name has another form.</summary>
    public static BackupName? Parse(string name) =>
        Pattern().Match(name) is { Success: true, Groups: var parts }
        && TryParseTime(parts[2].Value, out var time)
        && long.TryParse(parts[4].Value, Plain, out var revision)
            ? new BackupName(
                new NodeId(Convert.ToUInt64(parts[1].Value, 16)),
                parts[3].Success ? Convert.ToUInt32(parts[3].Value, 16) : null, time, revision, parts[6].Success,
                parts[5].Success ? parts[5].Value : null)
            : null;

    /// <summary>Whether a name has the suffix of a backup, whoever chose it.</summary>
    public static bool HasSuffix(string name) =>
        name.Split('.') is [_, .., "db"] or [_, .., "db", "gz" or "gpg"] or [_, .., "db", "gz", "gpg"];

    public static bool TryParseTime(string text, out DateTimeOffset time) =>
        DateTimeOffset.TryParseExact(text, TimeFormat, Plain, DateTimeStyles.AssumeUniversal, out time);

    public static string FormatTime(DateTimeOffset time) => time.UtcDateTime.ToString(TimeFormat, Plain);

    /// <summary>
    /// Whether the given member wrote this backup from the given data directory. The random directory id is needed
    /// because member and cluster ids repeat when a backup is restored twice or a cluster is bootstrapped again.
    /// </summary>
    public bool IsFrom(NodeId member, UInt128 directory) => Member == member && Directory == (uint)directory;

    public override string ToString() =>
        $"quorate-{Member.Value:x16}-{FormatTime(TakenAt)}"
        + $"{(Directory is null ? "" : $"-{Directory:x8}")}-r{Revision}"
        + $"{(KeyId is null ? "" : $"-k{KeyId}")}.db{(IsGzip ? ".gz" : "")}{(KeyId is null ? "" : ".gpg")}";

    // A name has both a key id and ".gpg", or neither. So retention spares a copy that a user has made with gpg.
    [GeneratedRegex(
        @"^quorate-([0-9a-f]{16})-([0-9TZ]+)(?:-([0-9a-f]{8}))?-r([1-9][0-9]*)"
        + @"(?:-k([0-9a-f]{8}))?\.db(\.gz)?(?(5)\.gpg)\z")]
    private static partial Regex Pattern();
}
