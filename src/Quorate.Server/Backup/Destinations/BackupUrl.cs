using System.Text.RegularExpressions;

namespace Quorate.Server;

/// <summary>Detects backup locations that are URLs, so that they are not mistaken for relative file paths.</summary>
internal static partial class BackupUrl
{
    /// <summary>
    /// Whether a location looks like a URL, even a misspelled one such as <c>s3:/bucket</c>. False for a path that
    /// starts with a drive letter.
    /// </summary>
    public static bool IsUrl(string? location) => location is not null && Scheme().IsMatch(location);

    [GeneratedRegex(@"^\s*([a-z][a-z0-9+.-]+:/|s3:)", RegexOptions.IgnoreCase)]
    private static partial Regex Scheme();
}
