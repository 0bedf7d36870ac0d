namespace Quorate.Cli.Serve.Settings;

/// <summary>
/// Checks the etcd settings that the user gave but Quorate does not implement. A setting that is unsafe to ignore is an
/// error. The rest are ignored, and either get their own warning or are just listed as unused.
/// </summary>
internal sealed class ForeignSettings
{
    public ForeignSettings(IReadOnlyList<ForeignSetting> known, SettingSources sources, bool isRestart)
    {
        // As in etcd, discovery and proxy mode do not apply to a member that has data.
        var given = known
            .Select(setting => isRestart ? setting with { Demand = null } : setting)
            .Select(setting => (Setting: setting, Raw: sources.Find(setting.Name)))
            .Where(static one => one.Raw is not null)
            .Select(static one => (one.Setting, one.Raw!.Value.Text, one.Raw.Value.Source))
            .ToArray();
        Faults =
        [
            .. given.Where(static one => one.Setting.Demand is not null && one.Setting.Asks(one.Text))
                .GroupBy(static one => one.Setting.Demand!, static one => one.Source)
                .Select(static group => Reject(group.Key, [.. group])),
        ];
        var warned = Array.FindAll(given, static one => one.Setting.Warning is not null && one.Setting.Asks(one.Text));
        Warnings = [.. warned.Select(static one => $"Ignoring {one.Source} '{one.Text}'. {one.Setting.Warning}")];
        Unused =
            [.. given.Except(warned).Where(static one => one.Setting.Demand is null).Select(static one => one.Source)];
    }

    /// <summary>An error for each unsupported feature that is not safe to ignore.</summary>
    public IReadOnlyList<string> Faults { get; }

    /// <inheritdoc cref="ServeSettings.Warnings"/>
    public IReadOnlyList<string> Warnings { get; }

    /// <inheritdoc cref="ServeSettings.Unused"/>
    public IReadOnlyList<string> Unused { get; }

    private static string Reject(ForeignDemand demand, IReadOnlyList<string> sources) =>
        $"{string.Join(", ", sources)} {(sources.Count == 1 ? "asks" : "ask")} for {demand.What}: {demand.Remedy}";
}
