using System.Globalization;
using Quorate.Client;

namespace Quorate.Orleans;

/// <summary>An ETag is the revision of a key's last write, so it does not repeat even if the key is deleted.</summary>
internal static class ETag
{
    public static string Of(long revision) => revision.ToString(CultureInfo.InvariantCulture);

    /// <summary>An empty ETag matches only a missing key, and one from another provider matches nothing.</summary>
    public static Compare Matches(string key, string? etag) => string.IsNullOrEmpty(etag)
        ? Compare.Missing(key)
        : new Compare.ModRevision(
            key, CompareResult.Equal, long.TryParse(etag, CultureInfo.InvariantCulture, out var parsed) ? parsed : -1);
}
