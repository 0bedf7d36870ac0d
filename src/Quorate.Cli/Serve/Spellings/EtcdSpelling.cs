using Quorate.Cli.Serve.Settings;
using Quorate.Server;

namespace Quorate.Cli.Serve.Spellings;

/// <summary>etcd's flag style. Quorate's settings have the same names, so these flags need no translation.</summary>
internal sealed class EtcdSpelling : Spelling
{
    /// <summary>The flags that describe the initial cluster.</summary>
    public static IReadOnlyList<ServeFlag> StartListFlags { get; } = ServeFlag.Of(SettingTable.Bootstrap);

    public override string Owner => "etcd";

    /// <summary>The flags other than those for TLS, which help lists separately.</summary>
    public static IReadOnlyList<ServeFlag> BasicFlags { get; } =
        [.. ServeFlag.Of(SettingTable.Identity), .. StartListFlags];

    public override IReadOnlyList<ServeFlag> Flags { get; } = [.. BasicFlags, .. ServeFlag.Of(SettingTable.Tls)];

    public override void Translate(GivenFlags given, SettingDraft draft)
    {
        foreach (var flag in Flags)
        {
            draft.Set(flag.Name, given.Find(flag));
        }
    }
}
