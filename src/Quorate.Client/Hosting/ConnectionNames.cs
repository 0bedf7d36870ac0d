using Microsoft.Extensions.Configuration;

namespace Quorate.Client;

/// <summary>
/// Looks up configuration by the name of a connection. Where environment variables cannot contain a hyphen, Aspire
/// passes the resource <c>my-kv</c> as <c>my_kv</c>.
/// </summary>
internal static class ConnectionNames
{
    private const string AspireSection = "Aspire:Quorate";

    /// <summary>Returns the portable form, if it is different, and then the name, which overrides it.</summary>
    public static string[] FormsOf(string name)
    {
        var portable = name is [>= '0' and <= '9', ..] ? "_" : "";
        foreach (var character in name)
        {
            // Two underscores would separate configuration sections.
            portable += char.IsAsciiLetterOrDigit(character) ? $"{character}" : portable.EndsWith('_') ? "" : "_";
        }

        return portable == name ? [name] : [portable, name];
    }

    /// <summary>
    /// Returns the path of a connection string. It is also the service key of a client that an integration creates.
    /// </summary>
    public static string PathOf(string name) => $"ConnectionStrings:{name}";

    /// <summary>Returns the connection string with that name, or null if it is missing or empty.</summary>
    public static IConfigurationSection? FindConnectionString(this IConfiguration configuration, string name) =>
        FormsOf(name).Select(form => configuration.GetSection(PathOf(form)))
            .LastOrDefault(static section => section.Value is { Length: > 0 });

    /// <summary>Whether there is a connection string or a section of <c>Aspire:Quorate</c> with that name.</summary>
    public static bool HasConnection(this IConfiguration configuration, string name) =>
        configuration.FindConnectionString(name) is not null
        || FormsOf(name).Any(form => configuration.GetSection($"{AspireSection}:{form}").Exists());

    /// <summary>
    /// Applies <c>Aspire:Quorate</c>, then <c>Aspire:Quorate:NAME</c>, and then <c>ConnectionStrings:NAME</c>.
    /// </summary>
    /// <exception cref="ArgumentException">A section has an invalid setting.</exception>
    public static void ReadConnection(this IConfiguration configuration, string name, QuorateClientSettings settings)
    {
        var shared = configuration.GetSection(AspireSection);
        IConfigurationSection[] sections = [shared, .. FormsOf(name).Select(shared.GetSection)];

        // Apply only one connection string, so that the credentials in another are not sent to this cluster.
        var named = configuration.FindConnectionString(name);
        var source = named is not null ? null : sections.LastOrDefault(static section =>
            section["ConnectionString"] is { Length: > 0 } || section.GetSection("Endpoints").Exists());
        foreach (var section in sections)
        {
            if (section == source && section["ConnectionString"] is { Length: > 0 } own)
            {
                settings.SetConnectionString(own, $"{section.Path}:ConnectionString");
            }

            SettingsReader.ReadProperties(section, settings);
        }

        settings.ConnectionName = name;
        if (named is not null)
        {
            settings.SetConnectionString(named.Value, named.Path);
        }
    }
}
