using System.Globalization;
using Quorate.Cli.Serve.Settings;
using Quorate.Node;
using Quorate.Server;
using Shared;

namespace Quorate.Cli.Serve.Spellings;

/// <summary>Replaces a value that only etcd supports with the nearest one that Quorate does, and warns.</summary>
internal sealed class EtcdValues(SettingSources sources, List<string> warnings)
{
    private const int HeartbeatMsMin = 10, HeartbeatsPerElection = 5;

    // An unset shell variable leaves a flag empty. etcd uses the default for these.
    private static readonly string[] DefaultIfEmpty =
    [
        "name", "data-dir", "listen-client-urls", "listen-peer-urls", "advertise-client-urls",
        "initial-advertise-peer-urls", "initial-cluster-token", "auto-compaction-mode", "log-level", "log-format",
    ];

    /// <summary>The value to parse for a setting; null for its default.</summary>
    public RawSetting? Find(Setting setting)
    {
        if (sources.Find(setting.Names) is not { } raw)
        {
            return null;
        }

        if (raw.Text.Length == 0 && raw.Source == $"--{setting.Flag}" && (DefaultIfEmpty.Contains(setting.Flag)
            || (setting.Flag == "initial-cluster" && sources.Find("discovery-srv") is { Text.Length: > 0 })))
        {
            Warn($"{raw.Source} is empty; using the default.");
            return null;
        }

        if (setting.Flag is "advertise-client-urls" or "cors")
        {
            return DropUnusableUrls(raw, needsPort: setting.Flag != "cors");
        }

        if (setting.Type is SettingType<TimeSpan> && raw.Text is ['+', .. var unsigned])
        {
            raw = raw with { Text = unsigned };
        }

        if (FindNearest(setting.Flag, raw) is not { } nearest)
        {
            return raw;
        }

        Warn($"{raw.Source} '{raw.Text}' is not supported; using {nearest}.");
        return raw with { Text = nearest };
    }

    // Returns null for a value that is in range, or is not a Go integer.
    private static string? Clamp(string text, long min, long max)
    {
        var isHuge = ulong.TryParse(text, CultureInfo.InvariantCulture, out var unsigned) && unsigned > long.MaxValue;
        return isHuge ? $"{max}"
            : !NumberText.TryParseInteger(text, out var number) || number < 0 ? null
            : number < min ? $"{min}"
            : number > max ? $"{max}"
            : null;
    }

    private static bool IsNegative(string text) =>
        text is ['-', .. var rest] && DurationText.TryParse(rest, "ns", out _);

    private static bool IsBelowSecond(RawSetting raw) =>
        DurationText.TryParse(raw.Text, raw.IsFromFile ? "ns" : "", out var time) && time.TotalSeconds is > 0 and < 1;

    private string? FindNearest(string? flag, RawSetting raw) => flag switch
    {
        "max-request-bytes" => raw.Text == "0" ? $"{new ClientLimits().RequestBytes}" : Clamp(
            ByteSize.TryParse(raw.Text, out var bytes) ? $"{bytes}" : raw.Text, 1024,
            ClientLimits.RequestBytesUpperLimit),
        "max-txn-ops" => raw.Text == "0" ? $"{new ClientLimits().TxnOperations}" : Clamp(raw.Text, 1, uint.MaxValue),
        "snapshot-count" => Clamp(raw.Text, 0, 1L << 60),
        "auth-token-ttl" => Clamp(raw.Text, 0, uint.MaxValue),
        "self-signed-cert-validity" => Clamp(raw.Text, 0, 1000),
        "heartbeat-interval" when raw.Text != "0" => Clamp(raw.Text, HeartbeatMsMin, int.MaxValue),
        "election-timeout" when sources.Find("heartbeat-interval") is { } heartbeat
            && FindNearest("heartbeat-interval", heartbeat) is not null =>
            Clamp(raw.Text, HeartbeatsPerElection * HeartbeatMsMin, int.MaxValue),
        "grpc-keepalive-interval" or "grpc-keepalive-timeout" when IsBelowSecond(raw) => "1s",
        "grpc-keepalive-interval" or "grpc-keepalive-timeout" or "watch-progress-notify-interval"
            or "warning-apply-duration" or "warning-unary-request-duration" or SettingTable.RetentionFlag
            when IsNegative(raw.Text) => "0",

        // etcd counts such a duration's nanoseconds as revisions, so it never compacts.
        SettingTable.RetentionFlag when sources.Find("auto-compaction-mode") is { Text: "revision" }
            && raw.Text != "0" && DurationText.TryParse(raw.Text, out _) => "0",
        "log-level" => raw.Text.ToUpperInvariant() switch
        {
            "WARNING" => "warn",
            "NOTICE" => "info",
            "DPANIC" or "CRITICAL" => "fatal",
            _ => null,
        },
        _ => null,
    };

    // etcd checks little more than the scheme, so it accepts a URL in which a template has left a gap.
    private RawSetting? DropUnusableUrls(RawSetting raw, bool needsPort)
    {
        var urls = raw.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var unusable = Array.FindAll(urls, url => NodeUrl.UsesTcp(url) && url.Count(static c => c == ':') > 1
            && (!Uri.TryCreate(url, UriKind.Absolute, out _) || (needsPort && url.EndsWith(':'))));
        if (unusable.Length == 0)
        {
            return raw;
        }

        Warn($"Ignoring {string.Join(',', unusable)} in {raw.Source}: the host or port is invalid.");
        return unusable.Length == urls.Length ? null : raw with { Text = string.Join(',', urls.Except(unusable)) };
    }

    private void Warn(string warning)
    {
        if (!warnings.Contains(warning))
        {
            warnings.Add(warning);
        }
    }
}
