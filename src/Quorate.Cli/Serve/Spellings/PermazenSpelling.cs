using System.Globalization;
using Quorate.Cli.Serve.Settings;
using Quorate.Server;

namespace Quorate.Cli.Serve.Spellings;

/// <summary>
/// Permazen's flag style: <c>--raft-dir D --raft-identity X --raft-address A[:P] --arraydb D2</c>. The node stays
/// unconfigured until it is asked to bootstrap a cluster or is added to one.
/// </summary>
internal sealed class PermazenSpelling : Spelling
{
    /// <summary>The name of the switch that selects Permazen's key/value mode.</summary>
    public const string KvMode = "kv-mode";

    /// <summary>
    /// The flag that selects key/value mode in later Permazen versions: <c>--session-mode KEY_VALUE</c>.
    /// </summary>
    public const string SessionMode = "session-mode";

    private const int DefaultPort = 9660;
    private const string OnlyMode = "KEY_VALUE";

    // Permazen's commit timeout, for which it has no flag.
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromMilliseconds(5000);

    public override string Owner => "Permazen";

    public override IReadOnlyList<ServeFlag> Flags { get; } =
    [
        new("raft-dir", "DIR", "Path to the data directory."),
        new("raft", "DIR", "Same as --raft-dir."),
        new("raft-identity", "NAME", "Name of this member."),
        new("raft-address", "HOST[:PORT]", "Address to listen on for peers. [default: all interfaces]"),
        new("raft-port", "PORT", "Peer port; overrides the one in --raft-address. [default: 9660]"),
        new("raft-min-election-timeout", "MS", "Minimum election timeout. [default: 750]"),
        new("raft-max-election-timeout", "MS", "Maximum election timeout. [default: 1000]"),
        new("raft-heartbeat-timeout", "MS", "Time between heartbeats. [default: 200]"),
        new("arraydb", "DIR", "Accepted and ignored: all data is stored in --raft-dir."),
        new("array", "DIR", "Same as --arraydb."),
        ServeFlag.Switch(KvMode, "Accepted and ignored: key/value is the only mode."),
        new(SessionMode, OnlyMode, "Same as --kv-mode."),
    ];

    /// <summary>Validates <c>--session-mode</c>. Returns an error message, or null.</summary>
    public static string? ValidateMode(string mode) => mode.Equals(OnlyMode, StringComparison.OrdinalIgnoreCase)
        ? null
        : $"--{SessionMode} '{mode}' is not supported; the only mode is {OnlyMode}";

    public override void Translate(GivenFlags given, SettingDraft draft)
    {
        draft.Set("data-dir", Find(given, "raft-dir"));
        draft.Set("data-dir", Find(given, "raft"));
        draft.Set("name", Find(given, "raft-identity"));
        draft.Set("listen-peer-urls", Address(given, draft));
        draft.Set("election-timeout", Find(given, "raft-min-election-timeout"));
        draft.Set("election-timeout-max", Find(given, "raft-max-election-timeout"));
        draft.Set("heartbeat-interval", Find(given, "raft-heartbeat-timeout"));
        draft.Default("listen-peer-urls", new HostPort("::", DefaultPort).Url, "--raft-address");
        draft.Default("election-timeout", "750", "--raft-min-election-timeout");
        draft.Default("election-timeout-max", "1000", "--raft-max-election-timeout");
        draft.Default("heartbeat-interval", "200", "--raft-heartbeat-timeout");
        draft.Need("name", "--raft-identity is missing: every node needs a unique name");
        draft.Need("data-dir", "--raft-dir is missing: give the path to the data directory");
        draft.StartsUnconfigured = true;
        draft.GuessesHost = true;
        draft.KeepsClientPort = true;
        draft.RequestTimeout = CommitTimeout;
        foreach (var unused in new[] { "arraydb", "array" })
        {
            if (Find(given, unused) is { } raw)
            {
                draft.Note($"{raw.Source} {raw.Text} is ignored: all data is stored in the Raft directory.");
            }
        }

        if (Find(given, SessionMode) is { } mode && ValidateMode(mode.Text) is { } fault)
        {
            draft.Fault(fault);
        }

        RejectStartList(given, draft);
    }

    // As in Permazen, --raft-port overrides the port in --raft-address.
    private RawSetting? Address(GivenFlags given, SettingDraft draft)
    {
        var (address, port) = (Find(given, "raft-address"), Find(given, "raft-port"));
        var number = DefaultPort;
        if (port is { } raw
            && !(int.TryParse(raw.Text, NumberStyles.None, CultureInfo.InvariantCulture, out number)
                && number is > 0 and <= ushort.MaxValue))
        {
            draft.Fault($"{raw.Source} '{raw.Text}' is not a port from 1 to {ushort.MaxValue}");
            return null;
        }

        if (address is null)
        {
            return port is { } alone ? new RawSetting(new HostPort("::", number).Url, alone.Source) : null;
        }

        if (HostPort.Parse(address.Value.Text, DefaultPort, out var found) is { } fault)
        {
            draft.Fault($"{address.Value.Source} {fault}");
            return null;
        }

        return new RawSetting((port is null ? found : found with { Port = number }).Url, address.Value.Source);
    }
}
