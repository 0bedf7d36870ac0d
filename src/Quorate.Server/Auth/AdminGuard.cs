using System.Net;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Decides who may make admin calls while auth is off. It prevents accidents, not attacks. It allows loopback
/// addresses, members and holders of a trusted certificate. It also allows clients of etcd's API, so that etcd's tools
/// work from other machines.
/// </summary>
/// <param name="member">The local member, which provides the member list.</param>
/// <param name="isOpen">Allows every caller.</param>
/// <param name="allowsRemoteSetup">
/// Allows join, setup and shutdown requests from any host, but not from a web page. This is for compatibility with the
/// Raft stores raftdb, hraftd and EASC.
/// </param>
internal sealed class AdminGuard(IHostedMember member, bool isOpen, bool allowsRemoteSetup)
{
    /// <summary>Returns null if the caller may make the call, and otherwise the error.</summary>
    public async ValueTask<Failure?> AuthorizeAsync(Credentials caller, Access access, CancellationToken callerGone)
    {
        if (isOpen)
        {
            return null;
        }

        // Reject web pages before trusting loopback addresses, because a page in a local browser has such an address.
        if (caller.IsWebPage)
        {
            return new Failure(
                FailureCode.Forbidden,
                "admin requests from web pages are not allowed, except from the dashboard when it is opened by IP "
                + "address, as localhost, over HTTPS or by a name in --host-whitelist");
        }

        if (caller is not { IsEtcdClient: false, Certificate: null, Address: { } source }
            || (allowsRemoteSetup && access != Access.Admin)
            || IPAddress.IsLoopback(source) || await IsMemberAsync(source, callerGone))
        {
            return null;
        }

        return new Failure(
            FailureCode.Forbidden,
            $"admin requests are accepted only from loopback and cluster members, not from {source}; use "
            + "--insecure-admin to allow any host");
    }

    /// <summary>Whether a member's machine has this address.</summary>
    public async ValueTask<bool> IsMemberAsync(IPAddress source, CancellationToken cancellationToken)
    {
        // After a member has moved, its name can resolve to its old address for as long as DNS caches that.
        if (member.PeerRemoteEnds.Any(remote => PeerAddress.IsOfEndPoint(source, remote)))
        {
            return true;
        }

        var status = member.Status;
        var lookups =
            from info in status.Members
            from url in info.PeerUrls
            select PeerAddress.IsOfHostAsync(source, url, status.ClientUrlsOf(info.Id), cancellationToken);
        await foreach (var lookup in Task.WhenEach(lookups))
        {
            if (await lookup)
            {
                return true;
            }
        }

        return false;
    }
}
