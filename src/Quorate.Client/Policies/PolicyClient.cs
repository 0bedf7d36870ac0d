using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol.V1;

namespace Quorate.Client;

/// <summary>
/// Calls the Policies service. A policy change whose outcome is unknown is never retried, because the retry could
/// overwrite a later change.
/// </summary>
internal sealed class PolicyClient(Caller caller) : IPolicyClient
{
    public Task<Answer> SetPrefixAsync(
        Bytes prefix, PrefixPolicySettings settings, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(settings);
        var rule = new PrefixRule { Prefix = prefix.Wire };

        // Round away from zero: a fraction of a second must not become 0, because 0 clears the setting.
        IfSet(settings.KeepHistory, time => rule.KeepHistorySeconds =
            Math.Sign(time.Ticks) * (long)Math.Ceiling(Math.Abs(time.TotalSeconds)));
        IfSet(settings.MaxBytes, max => rule.MaxBytes = max);
        IfSet(settings.MaxKeys, max => rule.MaxKeys = max);
        return SetAsync(new SetPolicyRequest { Prefix = rule }, cancellationToken);
    }

    public Task<Answer> SetUserAsync(
        string user, UserPolicySettings settings, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(user);
        ArgumentNullException.ThrowIfNull(settings);
        var rule = new UserRule { User = user };
        IfSet(settings.MaxRequestsPerSecond, max => rule.MaxRequestsPerSecond = max);
        IfSet(settings.MaxWatchers, max => rule.MaxWatchers = max);
        IfSet(settings.MaxLeases, max => rule.MaxLeases = max);
        return SetAsync(new SetPolicyRequest { User = rule }, cancellationToken);
    }

    public Task<DeletePolicyAnswer> DeletePrefixAsync(Bytes prefix, CancellationToken cancellationToken = default) =>
        DeleteAsync(new DeletePolicyRequest { Prefix = prefix.Wire }, cancellationToken);

    public Task<DeletePolicyAnswer> DeleteUserAsync(string user, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(user);
        return DeleteAsync(new DeletePolicyRequest { User = user }, cancellationToken);
    }

    public async Task<PolicyListAnswer> ListAsync(CancellationToken cancellationToken = default)
    {
        var (response, from) = await AskAsync(
            static (service, request, limits) => service.ListAsync(request, limits),
            new ListPoliciesRequest(), isIdempotent: true, cancellationToken).ConfigureAwait(false);
        return new PolicyListAnswer(
            caller.HeaderOf(from, response.Header), [.. response.Prefixes.Select(Of)], [.. response.Users.Select(Of)]);
    }

    private static void IfSet<T>(T? setting, Action<T> assign)
        where T : struct
    {
        if (setting is { } value)
        {
            assign(value);
        }
    }

    private static long? LimitOf(long max) => max == 0 ? null : max;

    private static PrefixPolicyInfo Of(PrefixRule rule) => new(
        new Bytes(rule.Prefix),
        new PrefixPolicySettings
        {
            KeepHistory = rule.KeepHistorySeconds == 0 ? null : TimeSpan.FromSeconds(rule.KeepHistorySeconds),
            MaxBytes = LimitOf(rule.MaxBytes),
            MaxKeys = LimitOf(rule.MaxKeys),
        },
        rule.UsedBytes,
        rule.UsedKeys)
    {
        StoredBytes = rule.StoredBytes,
        MaxStoredBytes = LimitOf(rule.MaxStoredBytes),
    };

    private static UserPolicyInfo Of(UserRule rule) => new(
        rule.User,
        new UserPolicySettings
        {
            MaxRequestsPerSecond = LimitOf(rule.MaxRequestsPerSecond),
            MaxWatchers = LimitOf(rule.MaxWatchers),
            MaxLeases = LimitOf(rule.MaxLeases),
        },
        rule.UsedWatchers,
        rule.UsedLeases);

    private async Task<Answer> SetAsync(SetPolicyRequest set, CancellationToken cancellationToken)
    {
        var (response, from) = await AskAsync(
            static (service, request, limits) => service.SetAsync(request, limits),
            set, isIdempotent: false, cancellationToken).ConfigureAwait(false);
        return new Answer(caller.HeaderOf(from, response.Header));
    }

    private async Task<DeletePolicyAnswer> DeleteAsync(DeletePolicyRequest delete, CancellationToken cancellationToken)
    {
        var (response, from) = await AskAsync(
            static (service, request, limits) => service.DeleteAsync(request, limits),
            delete, isIdempotent: false, cancellationToken).ConfigureAwait(false);
        return new DeletePolicyAnswer(caller.HeaderOf(from, response.Header), response.Existed);
    }

    private async Task<Answered<TResponse>> AskAsync<TRequest, TResponse>(
        Func<Policies.PoliciesClient, TRequest, CallOptions, AsyncUnaryCall<TResponse>> send, TRequest request,
        bool isIdempotent, CancellationToken cancellationToken)
    {
        try
        {
            return await caller.AskAsync(
                (endpoint, request, limits) => send(endpoint.Policies, request, limits).ResponseAsync,
                request, isIdempotent, cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateException error) when (error.Reason == QuorateErrorReason.Unsupported)
        {
            throw new QuorateException(
                error.Reason,
                $"{error.Endpoint} does not support policies: it runs etcd, or a version of Quorate that must be "
                + "upgraded first",
                error)
            {
                Endpoint = error.Endpoint,
                ServerMessage = error.ServerMessage,
            };
        }
    }
}
