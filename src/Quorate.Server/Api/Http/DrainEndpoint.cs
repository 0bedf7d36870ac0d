using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>/members/{member}/drain</c>: a member's <see cref="Drain"/>. Other members redirect to it.</summary>
internal sealed class DrainEndpoint(ClusterCalls cluster, Drain drain, Responder responder, Redirects redirects)
{
    /// <summary>The name of the parameter that says how long the drain lasts.</summary>
    public const string Duration = "duration";

    public Task BeginAsync(ClusterRequest request, Parameters parameters)
    {
        if (parameters.Time(Duration, Drain.DurationMax) is not { } duration || parameters.Fault is not null)
        {
            var fault = parameters.Fault ?? $"{Duration} is missing, as in ?{Duration}=30s";
            return responder.SendErrorAsync(request.Http, ApiError.Invalid(fault));
        }

        return AtMemberAsync(request, options => drain.BeginAsync(duration, options));
    }

    public Task EndAsync(ClusterRequest request) => AtMemberAsync(request, drain.EndAsync);

    private async Task AtMemberAsync(ClusterRequest request, Func<CallOptions, ValueTask<Failure?>> change)
    {
        var http = request.Http;
        if (!cluster.Find(Uri.UnescapeDataString(request.Rest)).TryGet(out var member, out var unknown))
        {
            await responder.SendErrorAsync(http, unknown);
        }
        else if (member.Id != cluster.Raft.Self)
        {
            await redirects.ToMemberAsync(http, member);
        }
        else if (await change(request.Options) is { } rejected)
        {
            await responder.SendErrorAsync(http, rejected);
        }
        else
        {
            await responder.SendNothingAsync(http.Response);
        }
    }
}
