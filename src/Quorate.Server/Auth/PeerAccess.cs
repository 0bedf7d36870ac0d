using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>Lets a node join and read the status with its peer certificate, in place of a user's credentials.</summary>
internal static class PeerAccess
{
    /// <summary>
    /// Returns null if the caller is authorized either as a user or by a peer certificate, and otherwise the error.
    /// </summary>
    /// <param name="caller">The caller.</param>
    /// <param name="table">The users.</param>
    /// <param name="denial">The result of authorizing the caller as a user.</param>
    public static async ValueTask<Failure?> AuthorizeAsync(Caller caller, AuthTable table, Failure? denial)
    {
        if (denial is null || caller.Credentials.Certificate is not { } certificate)
        {
            return denial;
        }

        // If clients and peers share a CA, a user's certificate may pass as a peer certificate, and joining would
        // replicate all keys to that user. So reject a certificate with the name of a non-root user, unless it belongs
        // to a cluster member.
        certificate = certificate.PeerLookup is { } lookup ? await lookup.Value : certificate;
        var isRestrictedUser = table.Users.Find(certificate.PeerName)?.Roles.Contains(AuthTable.Root) == false;
        return certificate.IsPeer && (certificate.IsMember || !isRestrictedUser) ? null : denial;
    }
}
