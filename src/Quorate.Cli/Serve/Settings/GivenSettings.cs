using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>The parsed settings and where each was set. Used to validate combinations of settings.</summary>
internal sealed class GivenSettings(SettingSources sources, Func<Setting, RawSetting?> find, SettingValues values)
{
    public SettingValues Values => values;

    /// <summary>Finds a flag of the <see cref="SettingTable"/>, also under its aliases.</summary>
    public RawSetting? Find(string flag) => find(SettingTable.All.First(setting => setting.Flag == flag));

    /// <summary>Names the source of a setting, or returns <c>--flag</c> if the setting was not given.</summary>
    public string SourceOf(string flag) => Find(flag)?.Source ?? $"--{flag}";

    /// <inheritdoc cref="SettingSources.Overrides"/>
    public bool Overrides(string name, string other) => sources.Overrides(name, other);

    public void Require(bool condition, string error)
    {
        if (!condition)
        {
            values.AddError(error);
        }
    }
}
