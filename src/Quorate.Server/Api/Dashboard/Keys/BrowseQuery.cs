using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary>Typed query parameters of the browsing routes. Keys and cursors are base64url, and lease ids hex.</summary>
internal sealed class BrowseQuery(Parameters parameters)
{
    private const int SearchCharsMax = 256;

    private string? _error;

    /// <summary>The first error among the parameters that have been read; null if there is none.</summary>
    public string? Error => parameters.Fault ?? _error;

    /// <summary>How fresh the read must be.</summary>
    public ReadLevel Level => parameters.Text("level") switch
    {
        null or "default" or "consistent" => ReadLevel.Default,
        "stale" => ReadLevel.Stale,
        var text => Reject<ReadLevel>($"level must be stale, default or consistent, not '{text}'"),
    };

    /// <summary>The text to search for.</summary>
    public string SearchText => parameters.Text("text") is { Length: > 0 and <= SearchCharsMax } text
        ? text
        : Reject<string>($"text must have 1 to {SearchCharsMax} characters") ?? "";

    /// <summary>
    /// The search text as a pattern, if it has a star. Text that is no valid pattern can still be found in values.
    /// </summary>
    public KeyPattern? SearchPattern
    {
        get
        {
            if (!SearchText.Contains('*', StringComparison.Ordinal))
            {
                return null;
            }

            var isValid = KeyPattern.TryParse(Encoding.UTF8.GetBytes(SearchText), out var pattern, out var error);
            return isValid || Flag("values") ? pattern : Reject<KeyPattern>(error!);
        }
    }

    /// <summary>The key, which is required.</summary>
    public byte[] Key => Has("key") ? Bytes("key") : Reject<byte[]>("key is required") ?? [];

    public bool Has(string name) => parameters.Text(name) is not null;

    public bool Flag(string name) => parameters.Flag(name);

    /// <summary>Decodes a base64url parameter; empty if it is absent.</summary>
    public byte[] Bytes(string name) => (parameters.Text(name) ?? "") is var text && Base64Url.IsValid(text)
        ? Base64Url.DecodeFromChars(text)
        : Reject<byte[]>($"{name} must be base64url (letters, digits, '-' and '_')") ?? [];

    /// <summary>The page size.</summary>
    public int Limit(int max) => (int)Number("limit", otherwise: max, max);

    /// <summary>Parses a parameter as a positive number.</summary>
    public long Number(string name, long otherwise, long max = long.MaxValue - 1) =>
        parameters.Text(name) is not { } text ? otherwise
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= 1 && number <= max ? number
        : Reject<long>($"{name} must be a number from 1 to {max}, not '{text}'");

    /// <summary>A lease id; the lowest possible one if the parameter is absent.</summary>
    public long Lease(string name) =>
        parameters.Text(name) is not { } text ? long.MinValue
        : long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id) ? id
        : Reject<long>($"{name} must be a lease id in hexadecimal, not '{text}'");

    private T? Reject<T>(string message)
    {
        _error ??= message;
        return default;
    }
}
