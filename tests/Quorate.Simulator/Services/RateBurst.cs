using Quorate.Mvcc;
using Quorate.Server;
using Quorate.Server.Services;

namespace Quorate.Simulator;

/// <summary>
/// A burst of calls by the one user who has a rate limit. A member that has applied the policy must admit no more puts
/// than the rate allows, and must never reject a delete for its rate. The calls end once they are admitted.
/// </summary>
internal sealed class RateBurst(SimServer server, FaultTable table)
{
    public const string User = "limited";

    private const int PerSecond = 3, Calls = 16;

    private readonly Node.Member _member = server.Host.Member;
    private readonly bool _isLimited = IsLimitedAt(server);
    private readonly long _startedAt = server.Executor.Time.GetTimestamp();
    private int _admitted;

    public static PolicyCommand Policy { get; } = PolicyCommand.ForUser(User, maxRequestsPerSecond: PerSecond);

    public static bool IsLimitedAt(SimServer server) =>
        ((Node.IHostedMember)server.Host).Policies.Users.Any(static policy => policy.User == User);

    /// <summary>Checks that a call which no rate limit may reject was not rejected by one.</summary>
    public static void RequireExempt(Failure? error)
    {
        if (error?.Reason == LimitRejections.Rate)
        {
            throw new CheckerException("Rate", $"an exempt call was rejected: {error.Message}");
        }
    }

    public void Start()
    {
        for (var call = 0; call < Calls; call++)
        {
            server.Executor.Start(call % 2 == 0 ? PutAsync : DeleteAsync);
        }
    }

    private async Task DeleteAsync() => RequireExempt(await server.CallAsync(
        new Login(User), OperationTable.DeleteRange, static _ => Task.FromResult<Failure?>(null)));

    private async Task PutAsync()
    {
        if (await server.CallAsync(new Login(User), OperationTable.Put, CountAsync) is { Reason: LimitRejections.Rate })
        {
            table.Count(FaultKind.CallOverRate);
        }
    }

    private Task<Failure?> CountAsync(Caller caller)
    {
        var seconds = server.Executor.Time.GetElapsedTime(_startedAt).TotalSeconds;
        return _isLimited && server.Host.Member == _member && ++_admitted > PerSecond * (1 + seconds)
            ? throw new CheckerException("Rate", $"{_admitted} puts of {caller.User} were admitted in {seconds} s")
            : Task.FromResult<Failure?>(null);
    }
}
