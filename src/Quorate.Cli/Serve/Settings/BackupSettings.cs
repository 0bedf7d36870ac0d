using Quorate.Cli.Common;
using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>The settings for scheduled backups.</summary>
internal static class BackupSettings
{
    private const string Directory = "backup-dir";
    private const string Interval = "backup-interval";
    private const string Keep = "backup-keep";

    public static IReadOnlyList<ServeFlag> Flags { get; } =
    [
        new(Directory, "DIR", "Write verified backups to this directory on a schedule. [default: none]"),
        new(Interval, "DURATION", "Time between scheduled backups. [default: 1h]"),
        new(Keep, "N", "Number of scheduled backups to keep. [default: 24]"),
    ];

    public static BackupOptions Read(RawReader raw, Func<string, string?> environment)
    {
        var (defaults, path) = (new BackupOptions(), raw.TextIfAny(Directory));
        foreach (var name in (string[])[Interval, Keep])
        {
            raw.Require(path is not null || raw.Find(name) is null, $"{raw.SourceOf(name)} needs --{Directory}");
        }

        return new BackupOptions
        {
            Directory = path is null ? null : HomePath.ExpandNew(raw.SourceOf(Directory), path, environment),
            Interval = raw.Span(Interval, defaults.Interval),
            Keep = (int)(raw.Number(Keep) ?? defaults.Keep),
        };
    }
}
