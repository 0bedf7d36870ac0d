using Microsoft.AspNetCore.Http;

namespace Quorate.Server.Api.Http.Compat;

/// <summary>
/// Compatibility with raftdb, hraftd and EASC: followers redirect writes to the leader, and a missing key reads as
/// empty.
/// </summary>
internal sealed class RaftdbCompat(Redirects redirects) : KvCompat
{
    /// <inheritdoc/>
    public override bool RespondsAtFollower => true;

    /// <inheritdoc/>
    public override bool ReadsMissingAsEmpty => true;

    /// <inheritdoc/>
    public override Task RespondAtFollowerAsync(HttpContext http) => redirects.ToLeaderAsync(http);
}
