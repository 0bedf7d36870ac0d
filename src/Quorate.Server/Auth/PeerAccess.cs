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

        // If clients and peers share a CA, a user's certificate may also be valid as a peer certificate. That user
        // could then join the cluster and receive every key. So reject a certificate that names a non-root user, unless
        // the certificate belongs to a cluster member.
        certificate = certificate.PeerLookup is { } lookup ? await lookup.Value : certificate;
        var isRestrictedUser = table.Users.Find(certificate.PeerName)?.Roles.Contains(AuthTable.Root) == false;
        return certificate.IsPeer && (certificate.IsMember || !isRestrictedUser) ? null : denial;
    }
}
