using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Quorate.Server;

/// <summary>
/// Reads typed values from a configuration section without reflection. It collects an error for each invalid value, and
/// remembers which keys were read so that it can report all others as unknown. An empty value counts as not set.
/// </summary>
internal sealed class SettingsReader(IConfiguration section, List<string> faults)
{
    private readonly List<string> _known = [];
    private readonly List<SettingsReader> _children = [];

    public delegate bool Parser<T>(string text, out T value);

    /// <summary>A key whose content the caller reads by itself.</summary>
    public IConfigurationSection Raw(string key)
    {
        _known.Add(key);
        return section.GetSection(key);
    }

    public SettingsReader Section(string key)
    {
        var child = Raw(key);
        if (!string.IsNullOrWhiteSpace(child.Value))
        {
            Reject(child, "must be a section, not a single value");
        }

        _children.Add(new SettingsReader(child, faults));
        return _children[^1];
    }

    public string? Text(string key) => TextOf(Raw(key));

    public bool? Switch(string key) => Parse<bool>(key, bool.TryParse, "true or false");

    public int? Int32(string key) => Parse(
        key, static (string text, out int value) => int.TryParse(text, CultureInfo.InvariantCulture, out value),
        $"a whole number up to {int.MaxValue}");

    public long? Int64(string key) => Parse(
        key, static (string text, out long value) => long.TryParse(text, CultureInfo.InvariantCulture, out value),
        "a whole number");

    public TimeSpan? Duration(string key) =>
        Parse<TimeSpan>(key, DurationText.TryParseSetting, "a duration with a unit, such as 500ms, 2s or 00:00:02");

    public T? Parse<T>(string key, Parser<T> parse, string expected)
        where T : struct
    {
        if (Text(key) is not { } text)
        {
            return null;
        }

        if (parse(text, out var value))
        {
            return value;
        }

        Reject(section.GetSection(key), $"must be {expected}, not '{text}'");
        return null;
    }

    public IReadOnlyList<string>? List(string key) => ListOf(Raw(key));

    /// <summary>
    /// Reads an array or a comma-separated value. An empty value is an empty list. A value overrides an array, so that
    /// one environment variable can replace a list in a file.
    /// </summary>
    public IReadOnlyList<string>? ListOf(IConfigurationSection list) =>
        list.Value is { } text && (text.Length > 0 || !list.GetChildren().Any())
            ? text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            : list.Exists() ? [.. list.GetChildren().Select(TextOf).OfType<string>()] : null;

    public void Reject(IConfigurationSection setting, string problem) => faults.Add($"{setting.Path} {problem}.");

    /// <summary>Reports every key that was not read, here and in the sections that were.</summary>
    public void RejectUnknown()
    {
        var unknowns = section.GetChildren().ExceptBy(_known, static one => one.Key, StringComparer.OrdinalIgnoreCase);
        foreach (var unknown in unknowns)
        {
            faults.Add($"Unknown setting {unknown.Path}. " + (FindNearest(unknown.Key) is { } meant
                ? $"Did you mean {meant}?"
                : $"The settings there are {string.Join(", ", _known)}."));
        }

        _children.ForEach(static child => child.RejectUnknown());
    }

    private string? TextOf(IConfigurationSection setting)
    {
        if (setting.GetChildren().Any())
        {
            Reject(setting, "must be a single value, not a list or a section");
        }

        return string.IsNullOrWhiteSpace(setting.Value) ? null : setting.Value.Trim();
    }

    // Finds DataDirectory for "data-dir", and ListenClientUrls for "ListenClientUrl".
    private string? FindNearest(string key)
    {
        var plain = string.Concat(key.Where(char.IsLetterOrDigit));
        return _known.Find(known => plain.Length > 2 && known.StartsWith(plain, StringComparison.OrdinalIgnoreCase));
    }
}
