using Microsoft.Extensions.Configuration;

namespace Quorate.Client;

/// <summary>
/// Looks up configuration by the name of a connection. Where environment variables cannot contain a hyphen, Aspire
/// passes the resource <c>my-kv</c> as <c>my_kv</c>.
/// </summary>
internal static class ConnectionNames
{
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
    public static string? FindConnectionString(this IConfiguration configuration, string name) =>
        FormsOf(name).Select(configuration.GetConnectionString).LastOrDefault(static value => value is { Length: > 0 });
}
