using System.Data.Common;
using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Quorate.Client;

/// <summary>
/// Reads client settings from configuration and connection strings, without reflection. It throws
/// <see cref="ArgumentException"/> with the name of the invalid setting, and never with a password or token.
/// </summary>
internal static class SettingsReader
{
    private const StringSplitOptions Tidy = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;

    private static readonly string[] CredentialKeys = ["User", "Password", "Token"];
    private static readonly string[] TlsKeys = ["CaFile", "CertFile", "KeyFile", "ServerName", "InsecureSkipVerify"];

    private static readonly (string Key, Action<QuorateClientSettings, Setting> Apply)[] Scalars =
    [
        ("Prefix", static (to, setting) => to.SetPrefix(setting.Value, setting.Origin)),
        ("Timeout", static (to, setting) => to.CallTimeout = setting.ToDuration()),
        ("CallTimeout", static (to, setting) => to.CallTimeout = setting.ToDuration()),
        ("ConnectTimeout", static (to, setting) => to.ConnectTimeout = setting.ToDuration()),
        ("LeaderTimeout", static (to, setting) => to.LeaderTimeout = setting.ToDuration()),
        ("StallTimeout", static (to, setting) => to.StallTimeout = setting.ToDuration()),
        ("AutoSyncInterval", static (to, setting) => to.AutoSyncInterval = setting.ToDuration()),
        ("SilenceMax", static (to, setting) => to.SilenceMax = setting.ToDuration()),
        ("KeyWatchLifetime", static (to, setting) => to.KeyWatchLifetime = setting.ToDuration()),
        ("NeedsLeader", static (to, setting) => to.NeedsLeader = setting.ToBoolean()),
        ("PreferLeader", static (to, setting) => to.PreferLeader = setting.ToBoolean()),
        ("WatchAnswersMax", static (to, setting) => to.WatchAnswersMax = setting.ToInt32()),
        ("KeyWatchesMax", static (to, setting) => to.KeyWatchesMax = setting.ToInt32()),
        ("KeepAlivePingDelay", static (to, setting) => to.KeepAlivePingDelay = setting.ToDuration()),
        ("RequireLeader", static (to, setting) => to.RequireLeader = setting.ToBoolean()),
        ("MaxBufferedWatchResponses", static (to, setting) => to.MaxBufferedWatchResponses = setting.ToInt32()),
        ("MaxKeyWatches", static (to, setting) => to.MaxKeyWatches = setting.ToInt32()),
        ("FailFast", static (to, setting) => to.FailFast = setting.ToBoolean()),
        ("DisableHealthChecks", static (to, setting) => to.DisableHealthChecks = setting.ToBoolean()),
        ("DisableTracing", static (to, setting) => to.DisableTracing = setting.ToBoolean()),
        ("DisableMetrics", static (to, setting) => to.DisableMetrics = setting.ToBoolean()),
    ];

    /// <summary>
    /// Applies a configuration section. Unknown top-level keys are ignored, because other components may use the same
    /// section.
    /// </summary>
    public static void Read(IConfiguration configuration, QuorateClientSettings to)
    {
        // A section such as ConnectionStrings:Quorate has a value instead of children.
        var child = configuration.GetSection("ConnectionString");
        if ((child.Value is null ? configuration : child) is IConfigurationSection { Value: { } text } section)
        {
            to.SetConnectionString(text, section.Path);
        }

        ReadProperties(configuration, to);
    }

    /// <summary>Applies a configuration section, except for its connection string.</summary>
    public static void ReadProperties(IConfiguration configuration, QuorateClientSettings to)
    {
        to.Endpoints = ReadEndpoints(configuration.GetSection("Endpoints")) ?? to.Endpoints;
        Read(key => Find(configuration, key), to);
        to.Tls = ReadTls(configuration.GetSection("Tls"), to.Tls);
        to.Credentials = ReadCredentials(configuration.GetSection("Credentials"), to.Credentials);
    }

    /// <summary>Applies <c>endpoints;Key=value;...</c>. Values are quoted as in ADO.NET.</summary>
    public static void ReadConnectionString(string text, string origin, QuorateClientSettings to)
    {
        var parts = text.Split(';', 2);
        var startsWithEndpoints = !parts[0].Contains('=', StringComparison.Ordinal);
        var pairs = new DbConnectionStringBuilder();
        try
        {
            pairs.ConnectionString = !startsWithEndpoints ? text : parts.ElementAtOrDefault(1);
        }
        catch (ArgumentException)
        {
            throw new ArgumentException(
                "the connection string is malformed; use host1:2379,host2:2379;Key=value and put quotes around a "
                + "value that contains a semicolon");
        }

        string[] known = ["Endpoints", .. CredentialKeys, .. TlsKeys, .. Scalars.Select(static scalar => scalar.Key)];
        RejectUnknown("the connection string", pairs.Keys.Cast<string>(), known);
        var endpoints = $"{(startsWithEndpoints ? parts[0] : "")},{Lookup("Endpoints")?.Value}".Split(',', Tidy);
        to.Endpoints = endpoints.Length > 0 ? endpoints : to.Endpoints;
        Read(Lookup, to);

        Setting? Lookup(string key) =>
            pairs.TryGetValue(key, out var value) ? new(key, (string)value) { Origin = origin } : null;
    }

    /// <summary>Reads a comma-separated list or an array. Returns null if the section does not exist.</summary>
    public static string[]? ReadEndpoints(IConfigurationSection? section)
    {
        if (!section.Exists())
        {
            return null;
        }

        // An environment variable that sets the whole list overrides an array in a file.
        string?[] lists = section.Value is { Length: > 0 } list
            ? [list]
            : [.. section.GetChildren().Select(static child => child.Value)];
        return string.Join(',', lists).Split(',', Tidy);
    }

    public static ClientTlsOptions? ReadTls(IConfigurationSection? section, ClientTlsOptions? current) =>
        HasSettings(section, TlsKeys) ? ReadTls(key => Find(section!, key), current) : current;

    public static ClientCredentials? ReadCredentials(IConfigurationSection? section, ClientCredentials? current) =>
        HasSettings(section, CredentialKeys) ? ReadCredentials(key => Find(section!, key), current) : current;

    private static void Read(Func<string, Setting?> find, QuorateClientSettings to)
    {
        to.Tls = ReadTls(find, to.Tls);
        to.Credentials = ReadCredentials(find, to.Credentials);
        foreach (var (key, apply) in Scalars)
        {
            if (find(key) is { } setting)
            {
                apply(to, setting);
            }
        }
    }

    private static ClientTlsOptions? ReadTls(Func<string, Setting?> find, ClientTlsOptions? current) =>
        TlsKeys.All(key => find(key) is null) ? current : (current ?? new()) with
        {
            CaFile = find("CaFile")?.Value ?? current?.CaFile,
            CertFile = find("CertFile")?.Value ?? current?.CertFile,
            KeyFile = find("KeyFile")?.Value ?? current?.KeyFile,
            ServerName = find("ServerName")?.Value ?? current?.ServerName,
            InsecureSkipVerify = find("InsecureSkipVerify")?.ToBoolean() ?? current?.InsecureSkipVerify ?? false,
        };

    private static ClientCredentials? ReadCredentials(Func<string, Setting?> find, ClientCredentials? current) =>
        (find("User"), find("Password"), find("Token")) switch
        {
            (null, null, null) => current,
            (null, null, { } token) => ClientCredentials.FromToken(token.Value),
            ({ } user, { } password, null) => ClientCredentials.FromPassword(user.Value, password.Value),
            (_, _, { } token) => throw new ArgumentException($"{token.Name} cannot be combined with User or Password"),
            ({ } user, _, _) => throw new ArgumentException($"{user.Name} is set, but Password is not"),
            (_, { } password, _) => throw new ArgumentException($"{password.Name} is set, but User is not"),
        };

    private static Setting? Find(IConfiguration configuration, string key) =>
        configuration.GetSection(key) is { Value: { Length: > 0 } value } section ? new(section.Path, value) : null;

    // Rejects unknown keys, because a misspelled TLS or credentials setting would silently weaken security.
    private static bool HasSettings(IConfigurationSection? section, string[] known)
    {
        if (section?.Value is { Length: > 0 })
        {
            throw new ArgumentException($"{section.Path} must be a section with the keys {string.Join(", ", known)}");
        }

        RejectUnknown(section?.Path, section?.GetChildren().Select(static child => child.Key) ?? [], known);
        return section is not null && known.Any(key => Find(section, key) is not null);
    }

    private static void RejectUnknown(string? source, IEnumerable<string> keys, string[] known)
    {
        if (keys.Except(known, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
        {
            throw new ArgumentException(
                $"{source} has the unknown setting '{unknown}'; valid settings are {string.Join(", ", known)}");
        }
    }

    private sealed record Setting(string Name, string Value)
    {
        /// <summary>The configuration key that has this setting, alone or in a connection string.</summary>
        public string Origin { get; init; } = Name;

        public bool ToBoolean() => bool.TryParse(Value, out var value) ? value : throw Invalid("true or false");

        public int ToInt32() =>
            int.TryParse(Value, CultureInfo.InvariantCulture, out var value) ? value : throw Invalid("an integer");

        public TimeSpan ToDuration() =>
            Value.Trim().Equals("infinite", StringComparison.OrdinalIgnoreCase) ? Timeout.InfiniteTimeSpan
            : DurationText.TryParseSetting(Value, out var duration) ? duration
            : throw Invalid("a duration such as 500ms, 5s or 00:00:05");

        private ArgumentException Invalid(string expected) => new($"{Name} is '{Value}', but must be {expected}");
    }
}
