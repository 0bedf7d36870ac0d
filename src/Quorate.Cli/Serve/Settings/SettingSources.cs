using Quorate.Server;

namespace Quorate.Cli.Serve.Settings;

/// <summary>A source of settings, queried by their common names, such as <c>data-dir</c>.</summary>
internal delegate RawSetting? SettingLayer(string name);

/// <summary>Where settings come from. Earlier layers override later ones.</summary>
internal sealed class SettingSources(params SettingLayer[] layers)
{
    /// <summary>Finds a setting in the first layer that has one of its names.</summary>
    public RawSetting? Find(params IReadOnlyList<string> names)
    {
        foreach (var layer in layers)
        {
            foreach (var name in names)
            {
                if (layer(name) is { } found)
                {
                    return found;
                }
            }
        }

        return null;
    }

    /// <summary>
    /// Whether the setting <c>name</c> comes from a source with higher precedence than the setting <c>other</c>.
    /// </summary>
    public bool Overrides(string name, string other) =>
        layers.TakeWhile(layer => layer(other) is null).Any(layer => layer(name) is not null);

    /// <summary>A layer for the environment variables with a prefix.</summary>
    /// <remarks>As in etcd, an empty variable counts as unset, because Compose files often pass empty ones.</remarks>
    public static SettingLayer Environment(string prefix, Func<string, string?> environment) => name =>
    {
        var variable = prefix + name.ToUpperInvariant().Replace('-', '_');
        return OfVariable(variable, environment);
    };

    /// <summary>
    /// Reads an environment variable; null if it is empty. Strips surrounding quotes, because
    /// <c>docker run --env-file</c> leaves them in the value.
    /// </summary>
    public static RawSetting? OfVariable(string variable, Func<string, string?> environment)
    {
        var raw = new RawSetting(environment(variable) ?? "", variable);
        var text = raw.Text is ['"', .., '"'] or ['\'', .., '\''] ? raw.Text[1..^1].Trim() : raw.Text;
        return text.Length > 0 ? raw with { Text = text } : null;
    }
}
