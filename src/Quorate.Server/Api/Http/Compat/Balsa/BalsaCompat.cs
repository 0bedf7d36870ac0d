using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Compat;

/// <summary>balsa compatibility mode: a follower rejects writes and logs each rejection.</summary>
internal sealed class BalsaCompat(Responder responder, ILogger logger) : KvCompat
{
    /// <inheritdoc/>
    public override bool RespondsAtFollower => true;

    /// <inheritdoc/>
    public override Task RespondAtFollowerAsync(HttpContext http)
    {
        logger.NotALeader(http.Request.Method);
        return responder.SendErrorAsync(
            http, new Failure(FailureCode.NotLeader, "this member is not a leader; nothing was stored"));
    }
}
