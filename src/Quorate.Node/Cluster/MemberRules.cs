using System.Text;

namespace Quorate.Node;

/// <summary>
/// Validates a member's name and peer URLs before they are stored. Every other member reads them from the log, sends
/// them in handshakes and dials them. Each method returns what is wrong, or null.
/// </summary>
internal static class MemberRules
{
    /// <summary>The maximum length of a name, in bytes.</summary>
    public const int NameBytesMax = 256;

    /// <summary>The maximum length of a URL, in bytes.</summary>
    public const int UrlBytesMax = 512;

    /// <summary>The maximum number of peer URLs.</summary>
    public const int UrlsMax = 8;

    /// <summary>
    /// Whether a name or URL can be sent in a peer protocol frame. If it cannot, the receiving peer would close the
    /// connection.
    /// </summary>
    public static bool FitsFrame(string text, int bytesMax) =>
        Encoding.UTF8.GetByteCount(text) <= bytesMax && !text.Any(char.IsControl);

    /// <summary>Validates a name; an empty one is valid.</summary>
    public static string? FindNameFault(string name) => FitsFrame(name, NameBytesMax)
        ? null
        : $"a name must have at most {NameBytesMax} bytes and no control characters";

    /// <summary>Validates the peer URLs of one member.</summary>
    /// <param name="urls">The URLs.</param>
    /// <param name="isAlone">The member starts a cluster of one, so it may have a wildcard address or port 0.</param>
    public static string? FindUrlsFault(IReadOnlyList<string> urls, bool isAlone = false)
    {
        if (urls.Count is 0 or > UrlsMax)
        {
            return $"a member must have 1 to {UrlsMax} peer URLs";
        }

        var urlFault = urls.Select(url => FindUrlFault(url, isAlone)).FirstOrDefault(static fault => fault is not null);
        if (urlFault is not null)
        {
            return urlFault;
        }

        return urls.Distinct(StringComparer.Ordinal).Count() < urls.Count ? "a peer URL is listed twice" : null;
    }

    /// <summary>
    /// Whether new URLs would add a plaintext address for a member that has a TLS URL. Only an explicit
    /// <c>member update</c> may do that.
    /// </summary>
    public static bool DropsTls(IReadOnlyList<string> recorded, IReadOnlyList<string> urls) =>
        recorded.Any(NodeUrl.UsesTls) && urls.Any(url => !NodeUrl.UsesTls(url) && !recorded.Contains(url));

    /// <inheritdoc cref="FindUrlsFault"/>
    public static string? FindUrlFault(string text, bool isAlone = false)
    {
        if (Encoding.UTF8.GetByteCount(text) > UrlBytesMax)
        {
            return $"a peer URL must have at most {UrlBytesMax} bytes";
        }

        // Spaces, '#' and control characters are rejected because Uri ignores them, so two different strings could name
        // the same listener.
        var fault = NodeUrl.Parse(text, out var url);
        if (fault is not null || text.Any(static letter => letter is ' ' or '#' || char.IsControl(letter)))
        {
            var cause = fault == NodeUrl.InvalidHost ? $": it {fault}" : "";
            return $"'{text}' is not a valid peer URL (example: http://10.0.0.1:2380){cause}";
        }

        // A wildcard address such as 0.0.0.0 is useless to other members: dialing it reaches their own machine.
        return !isAlone && !url.IsUnix && (url.Port == 0 || url.IsWildcard)
            ? $"other members cannot connect to '{text}': specify the address and port at which they can reach this "
                + "member"
            : null;
    }
}
