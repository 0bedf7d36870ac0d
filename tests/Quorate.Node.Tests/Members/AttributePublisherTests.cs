using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node.Tests.Members;

public sealed class AttributePublisherTests
{
    private const int RetryTicks = 10;
    private readonly AttributePublisher _publisher = new(new MemberAttributes(7, "n7", []), RetryTicks);

    [Fact]
    public void Publishing_member_attributes_is_retried_with_backoff_after_a_rejection()
    {
        var full = new ApplyResult { Error = ApplyError.TooManyMembers };

        Assert.Equal(19, TimesIn(100_000, ProposeOutcome.Done(full, EntryId.Zero)));
    }

    [Fact]
    public void Publishing_member_attributes_is_retried_without_backoff_if_there_was_no_leader() =>
        Assert.Equal(100, TimesIn(1000, ProposeOutcome.NotDone(RefusalReason.NoLeader)));

    private int TimesIn(int ticks, ProposeOutcome outcome)
    {
        var times = 0;
        for (var tick = 1; tick <= ticks; tick++)
        {
            if (_publisher.Next(MemberTable.Empty, hasLeader: true, tick) is not null)
            {
                times++;
                _publisher.Completed(outcome);
            }
        }

        return times;
    }
}
