using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace Shared;

/// <summary>Formats names and dates for messages. Names in a remote certificate are untrusted input.</summary>
internal static class TlsText
{
    private const int LengthMax = 200;

    /// <summary>Quotes and truncates text, and escapes everything but printable ASCII.</summary>
    public static string Quote(string text)
    {
        var escaped = text.Take(LengthMax).Select(static letter => letter switch
        {
            '"' or '\\' => $"\\{letter}",
            >= ' ' and <= '~' => letter.ToString(),
            _ => $"\\u{(int)letter:x4}",
        });
        return $"\"{string.Concat(escaped)}{(text.Length > LengthMax ? "..." : "")}\"";
    }

    /// <summary>Names a certificate by its subject.</summary>
    public static string Name(X509Certificate2 certificate) => $"certificate {Quote(certificate.Subject)}";

    /// <summary>Formats a time in UTC.</summary>
    public static string Date(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
