using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>How keys relate to the names of settings, environment variables and files.</summary>
internal static class SettingNames
{
    /// <summary>What .NET's configuration reads as a level of nesting in the name of a variable.</summary>
    public const string DotNetSeparator = "__";

    /// <summary>
    /// Appends a slash to a key prefix, as the configuration provider does. A prefix that is empty or ends in a slash
    /// or colon is unchanged.
    /// </summary>
    public static byte[] AsFolder(byte[] prefix) =>
        prefix is [] or [.., (byte)'/' or (byte)':'] ? prefix : [.. prefix, (byte)'/'];

    /// <summary>Whether a key only marks a folder, as those from Consul do. It is not a setting or a file.</summary>
    public static bool IsFolder(KeyValue pair) => pair.Value.IsEmpty && pair.Key.Span is [.., (byte)'/'];

    /// <summary>Replaces the slashes of a name. .NET's configuration treats a colon like a slash.</summary>
    public static string Flatten(string name, string separator) =>
        (separator == DotNetSeparator ? name.Replace(':', '/') : name).Replace("/", separator);
}
