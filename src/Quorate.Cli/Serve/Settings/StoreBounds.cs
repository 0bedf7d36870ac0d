using Quorate.Node;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>The settings that keep the store from growing for ever, in etcd's words and with etcd's meanings.</summary>
internal static class StoreBounds
{
    public const string Retention = "auto-compaction-retention";

    private const string Quota = "quota-backend-bytes";
    private const string Mode = "auto-compaction-mode";
    private static readonly MemberOptions Defaults = new() { Name = "", DataDirectory = "", InitialCluster = [] };

    /// <summary>The size at which puts are rejected: 0 selects the default, and a negative number no quota.</summary>
    public static (long? Bytes, bool IsDefault) ReadQuota(RawReader raw) =>
        raw.Bytes(Quota, allowsNegative: true) switch
        {
            null or 0 => (DefaultQuota.EtcdBytes, true),
            < 0 => (null, false),
            var bytes => (bytes, false),
        };

    /// <summary>What is to stay free on the disk; 0 is nothing.</summary>
    public static long ReadDiskReserve(RawReader raw) =>
        raw.Bytes("disk-reserve-bytes") ?? MemberOptions.UsualDiskReserveBytes;

    /// <summary>The size of the value cache; 0 disables it.</summary>
    public static long ReadValueCache(RawReader raw) => raw.Bytes("value-cache-bytes") ?? Defaults.ValueCacheBytes;

    /// <summary>The bytes per second at which snapshots are sent; 0 removes the limit.</summary>
    public static long ReadSnapshotSendRate(RawReader raw) => raw.Bytes("snapshot-send-rate") switch
    {
        null => Defaults.SnapshotSendBytesPerSecond,
        0 => long.MaxValue,
        { } rate => rate,
    };

    /// <summary>What stays of the history: a time, of which a bare number is hours, or so many revisions.</summary>
    public static HistoryKept ReadHistory(RawReader raw)
    {
        var countsRevisions = raw.Word(Mode, "periodic", "revision") == "revision";
        if (raw.Find(Retention) is not { } said)
        {
            raw.Require(
                !countsRevisions,
                $"{raw.SourceOf(Mode)} revision needs --{Retention}: the number of revisions to keep");
            return new HistoryKept(TimeSpan.FromHours(1));
        }

        var isNumber = NumberText.TryParseInteger(said.Text is "" ? "0" : said.Text, out var number) && number >= 0;
        if (countsRevisions)
        {
            raw.Require(isNumber, $"{said.Source} '{said.Text}' is not a number of revisions");
            return new HistoryKept(Period: null, number);
        }

        var period = TimeSpan.FromHours(Math.Clamp(number, 0, (long)TimeSpan.MaxValue.TotalHours / 2));
        raw.Require(
            isNumber || DurationText.TryParse(said.Text, out period),
            $"{said.Source} '{said.Text}' is not a duration such as 30m or 7d, or a number of hours");
        return period > TimeSpan.Zero ? new HistoryKept(period) : HistoryKept.All;
    }
}
