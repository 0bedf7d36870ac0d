using Microsoft.Extensions.Time.Testing;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Service;

/// <summary>The startup condition of the readiness probe, while links come and go.</summary>
public sealed class RestartGateTests
{
    private static readonly NodeId Self = new(FakeMember.Self), Leader = new(FakeMember.Other), Learner = new(0xf6);
    private static readonly NodeId[] Followers = [new(0xc3), new(0xd4), new(0xe5)];

    [Fact]
    public void Gate_opens_for_good_once_the_leader_reaches_no_other_voters_or_the_time_is_up()
    {
        var (byLinks, byTime) = (0, 0);
        for (var seed = 1; seed <= 200; seed++)
        {
            var (random, time) = (new Random(seed), new FakeTimeProvider());
            using var member = new FakeMember { FeatureLevel = AlarmTable.LevelOfAllKinds };
            var (gate, began, isOpen) = (new RestartGate(member, time), time.GetUtcNow(), false);
            for (var step = 0; step < 20; step++)
            {
                NodeId[] own = [Leader, .. Followers.Where(_ => random.Next(3) == 0)];
                NodeId[] reached = [Self, Learner, .. Followers.Where(_ => random.Next(5) != 0)];
                var hasReport = random.Next(4) != 0;
                member.Status = StatusOf(own, hasReport ? reached : null);

                var isConnected = Followers.All(one => own.Contains(one) || (hasReport && !reached.Contains(one)));
                var isLate = time.GetUtcNow() - began >= RestartGate.WaitMax;
                byLinks += !isOpen && isConnected ? 1 : 0;
                byTime += !isOpen && !isConnected && isLate ? 1 : 0;
                isOpen |= isConnected || isLate;

                Assert.True(isOpen == (gate.FindWait() is null), $"seed {seed}, step {step}");
                time.Advance(TimeSpan.FromSeconds(random.Next(10)));
            }
        }

        Assert.True(byLinks > 20 && byTime > 20, $"{byLinks} opened by links, and {byTime} by time");
    }

    [Fact]
    public void Member_does_not_wait_for_a_report_below_the_feature_level_that_has_them()
    {
        using var member = new FakeMember { Status = StatusOf([Leader], reached: null) };

        Assert.Null(new RestartGate(member, new FakeTimeProvider()).FindWait());
    }

    private static MemberStatus StatusOf(NodeId[] connected, NodeId[]? reached)
    {
        var status = FakeMember.StatusOf(FakeMember.Other);
        NodeId[] voters = [Self, Leader, .. Followers];
        return status with
        {
            Raft = status.Raft with { Config = new ClusterConfig(voters, learners: [Learner]) },
            Members = [.. voters.Append(Learner).Select(static id => new MemberInfo(id, $"{id}", []))],
            Connected = connected,
            LeaderReport = reached is null
                ? null
                : new Vitals { Member = Leader, Candidacy = new(0, IsReady: true, IsYielding: false, reached) },
        };
    }
}
