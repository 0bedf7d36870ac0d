using System.Text.RegularExpressions;

namespace Quorate.Server;

/// <summary>Recognizes URLs, so that none is ever used as a relative path.</summary>
internal static partial class BackupUrl
{
    /// <summary>Also true for misspellings such as <c>s3:/bucket</c>. A drive letter is not a scheme.</summary>
    public static bool IsUrl(string? location) => location is not null && Scheme().IsMatch(location);

    [GeneratedRegex(@"^\s*([a-z][a-z0-9+.-]+:/|s3:)", RegexOptions.IgnoreCase)]
    private static partial Regex Scheme();
}
