using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Service;

public sealed class AttemptsTests
{
    [Fact]
    public async Task Retries_after_a_feature_level_rejection_stop_before_the_request_deadline()
    {
        using var member = new FakeMember();
        var (clock, limit) = (new ShiftedClock { IsPaused = true }, TimeSpan.FromSeconds(10));
        var options = new CallOptions(Deadline.After(clock, limit), Caller.Node) { Wait = limit };

        await new Attempts(member, clock, CancellationToken.None).AskAsync<Rejected, long>(new(clock), options);

        Assert.InRange(options.Deadline.Elapsed.TotalSeconds, 5, 9);
    }

    // A request that is always rejected because of the feature level. Each attempt advances the clock by a second.
    private readonly struct Rejected(ShiftedClock clock) : IAttempt<long>
    {
        public ValueTask<long> OnceAsync(IHostedMember member, TimeSpan timeout)
        {
            clock.AdvanceTimestamp(TimeSpan.FromSeconds(1));
            return default;
        }

        public bool WasRejected(in long outcome, out RefusalReason? why)
        {
            why = RefusalReason.FeatureLevel;
            return true;
        }
    }
}
