using Microsoft.AspNetCore.Http;

namespace Quorate.Server.Api.Http;

/// <summary>Hooks that let the key API imitate another system. This base class is the native behavior.</summary>
internal class KvCompat
{
    /// <summary>Whether <see cref="RespondAtFollowerAsync"/> handles writes that arrive at a follower.</summary>
    public virtual bool RespondsAtFollower => false;

    /// <summary>Responds to a write at a follower, instead of forwarding it to the leader.</summary>
    public virtual Task RespondAtFollowerAsync(HttpContext http) => Task.CompletedTask;

    /// <summary>Whether a missing key reads as an empty value.</summary>
    public virtual bool ReadsMissingAsEmpty => false;
}
