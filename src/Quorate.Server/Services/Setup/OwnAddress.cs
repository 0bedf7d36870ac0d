using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>Checks whether a user-supplied address refers to this node's peer listener.</summary>
internal static class OwnAddress
{
    /// <summary>Whether a URL matches one of this node's peer URLs.</summary>
    /// <param name="own">This node's peer URLs, as the cluster has recorded them.</param>
    /// <param name="url">The URL to check.</param>
    /// <param name="settings">
    /// The node's options, which show whether its advertised URLs were configured or derived.
    /// </param>
    /// <param name="callerGone">Cancels name resolution.</param>
    public static async ValueTask<bool> IsAmongAsync(
        IReadOnlyList<string> own, string url, MemberOptions settings, CancellationToken callerGone)
    {
        foreach (var candidate in own)
        {
            if (await PeerAddress.AreSameAsync(candidate, url, callerGone))
            {
                return true;
            }
        }

        return settings.AdvertisedIsAssumed && IsOwnPortHere(own, url);
    }

    // A node with a wildcard listener and no configured advertised URL is reachable at any local address.
    private static bool IsOwnPortHere(IReadOnlyList<string> own, string url)
    {
        var parseError = ListenUrl.Parse(url, out var asked);
        if (parseError is not null || asked.IsUnix || !asked.IsHere())
        {
            return false;
        }

        return own.Any(HasSameSchemeAndPort);

        bool HasSameSchemeAndPort(string ownUrl) =>
            ListenUrl.Parse(ownUrl, out var ours) is null && (ours.Scheme, ours.Port) == (asked.Scheme, asked.Port);
    }
}
