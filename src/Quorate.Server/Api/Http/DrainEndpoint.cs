using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>/members/{member}/drain</c>: begins a <see cref="Drain"/>. Other members redirect to that one.</summary>
internal sealed class DrainEndpoint(ClusterCalls cluster, Drain drain, Responder responder, Redirects redirects)
{
    /// <summary>The name of the parameter that says how long the drain lasts.</summary>
    public const string Duration = "duration";

    public async Task PostAsync(ClusterRequest request, Parameters parameters)
    {
        var http = request.Http;
        if (parameters.Time(Duration, Drain.DurationMax) is not { } duration || parameters.Fault is not null)
        {
            var fault = parameters.Fault ?? $"{Duration} is missing, as in ?{Duration}=30s";
            await responder.SendErrorAsync(http, ApiError.Invalid(fault));
        }
        else if (!cluster.Find(Uri.UnescapeDataString(request.Rest)).TryGet(out var member, out var unknown))
        {
            await responder.SendErrorAsync(http, unknown);
        }
        else if (member.Id != cluster.Raft.Self)
        {
            await redirects.ToMemberAsync(http, member);
        }
        else if (await drain.BeginAsync(duration, request.Options) is { } rejected)
        {
            await responder.SendErrorAsync(http, rejected);
        }
        else
        {
            await responder.SendNothingAsync(http.Response);
        }
    }
}
