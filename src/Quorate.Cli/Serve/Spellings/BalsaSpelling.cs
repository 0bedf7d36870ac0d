using System.Globalization;
using Quorate.Cli.Serve.Settings;
using Quorate.Server;

namespace Quorate.Cli.Serve.Spellings;

/// <summary>
/// balsa's configuration style: four environment variables and no flags. The node listens on 127.0.0.1 and starts as a
/// single-node cluster.
/// </summary>
internal sealed class BalsaSpelling(Func<string, string?> environment) : Spelling
{
    private static readonly string[] Variables =
        ["HTTP_SERVER_PORT", "RAFT_SERVER_PORT", "RAFT_NODE_ID", "RAFT_VOLUME_DIR"];

    public override string Owner => "balsa";

    /// <summary>Empty, because balsa uses only environment variables.</summary>
    public override IReadOnlyList<ServeFlag> Flags => [];

    public override string? FirstUsed(GivenFlags given) => Variables.FirstOrDefault(name => Find(name) is not null);

    public override void Translate(GivenFlags given, SettingDraft draft)
    {
        draft.Set("listen-client-urls", FindPort("HTTP_SERVER_PORT", draft));
        draft.Set("listen-peer-urls", FindPort("RAFT_SERVER_PORT", draft));
        draft.Set("name", Find("RAFT_NODE_ID"));
        draft.Set("data-dir", Find("RAFT_VOLUME_DIR"));
        draft.Default("compat", "balsa", "--compat");
        var missing = Variables.Where(name => Find(name) is null).ToArray();
        if (missing.Length > 0)
        {
            draft.Fault(
                $"{FirstUsed(given)} is set, but {string.Join(", ", missing)} {(missing.Length == 1 ? "is" : "are")} "
                + "not: set all four variables, or none");
        }
    }

    private RawSetting? Find(string variable) => SettingSources.OfVariable(variable, environment);

    private RawSetting? FindPort(string variable, SettingDraft draft)
    {
        if (Find(variable) is not { } raw)
        {
            return null;
        }

        if (ushort.TryParse(raw.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0)
        {
            return new RawSetting(new HostPort("127.0.0.1", port).Url, variable);
        }

        draft.Fault($"{variable} '{raw.Text}' is not a port from 1 to 65535");
        return null;
    }
}
