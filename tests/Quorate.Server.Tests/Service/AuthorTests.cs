using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Nodes;
using IPAddress = System.Net.IPAddress;

namespace Quorate.Server.Tests.Service;

/// <summary>Which author and time the server gives a revision.</summary>
public sealed class AuthorTests
{
    private const long Start = 1_800_000_000_000, Hour = 3_600_000;

    [Fact]
    public async Task Revisions_created_by_writes_and_by_locks_and_by_ended_leases_have_an_author()
    {
        await using var node = new RunningNode();
        var clock = new ShiftedClock { IsPaused = true };
        node.Clock = clock;
        var began = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await node.StartAsync();

        // The first write waits up to a second for a new cluster to raise its feature level. Put the write's deadline
        // on the paused clock, so that this wait cannot time out.
        var (caller, limit) = (new Caller(new Credentials(IPAddress.Loopback)), TimeSpan.FromMinutes(1));
        var first = node.Server.Services.Kv.WriteAsync(
            new PutCommand("first"u8.ToArray(), default), new(Deadline.After(clock, limit), caller) { Wait = limit });
        Assert.Null((await first.AsTask().WaitAsync(limit)).Rejected);
        await node.PostAsync("/key", """{"a":"1"}""");
        await node.PostAsync("/v3/lease/grant", """{"ID":1,"TTL":600}""");
        await node.PostAsync("/v3/lock/lock", """{"name":"bA==","lease":1}""");
        await node.PostAsync("/v3/lease/revoke", """{"ID":1}""");
        await node.PostAsync("/v3/lease/grant", """{"ID":255,"TTL":3}""");
        await node.PostAsync("/v3/kv/put", """{"key":"aw==","lease":255}""");
        clock.IsPaused = false;
        await Wait.UntilAsync(() => Stamps().Count == 6);

        Assert.Equal(
            [.. Enumerable.Repeat("Address 127.0.0.1", 5), "Lease 00000000000000ff"],
            Stamps().Select(static stamp => $"{stamp.Kind} {stamp.Author}"));
        Assert.All(Stamps(), stamp => Assert.InRange(stamp.UnixMs, began, began + Hour));

        List<RevisionStamp> Stamps()
        {
            using var view = node.Server.Member.OpenView();
            return [.. StampList.Read(view).Select(static one => Stamp.Read(one.Stamp.Span).Copy())];
        }
    }

    [Theory]
    [InlineData("bob", "127.0.0.3", false, "User bob")]
    [InlineData(null, "::ffff:127.0.0.3", false, "Address 127.0.0.3")]
    [InlineData(null, "127.0.0.3", true, "Address 127.0.0.9")]
    [InlineData(null, "127.0.0.2", false, "Address 127.0.0.9")]
    [InlineData(null, null, false, "System ")]
    public async Task Forwarded_client_address_is_recorded_as_the_author_only_if_a_member_sent_it(
        string? user, string? sender, bool hasMemberCertificate, string expected)
    {
        using var member = new FakeMember();
        var status = member.Status;
        member.Status = status with { Members = [status.Members[0] with { PeerUrls = ["http://127.0.0.2:1"] }] };
        var authors = new Authors(new AdminGuard(member, isOpen: true, allowsRemoteSetup: false));
        var credentials = Credentials.Of(
            sender is null ? null : IPAddress.Parse(sender),
            new VerifiedCertificate(null, IsPeer: true) { IsMember = hasMemberCertificate }, authorization: null,
            new Credentials(IPAddress.Parse("127.0.0.9")).ToForwardedHeaders().Single().Value);
        var caller = new Caller(credentials) { User = user };

        var author = await authors.OfAsync(caller, CancellationToken.None);

        Assert.Equal(expected, $"{author.Kind} {System.Text.Encoding.UTF8.GetString(author.Name)}");
        Assert.Same(author, await authors.OfAsync(caller, CancellationToken.None));
    }

    [Theory]
    [InlineData(Hour, true, true, 0)]
    [InlineData(Hour, true, false, 2)]
    [InlineData(Hour, false, false, -1)]
    [InlineData(1000, true, true, -1)]
    public void Leader_corrects_timestamps_after_a_clock_jump_but_not_after_an_idle_period(
        long stepMs, bool mayPropose, bool isSoleVoter, int expectedTick)
    {
        using var machine = new StateMachine(new StateMachineOptions());
        var (corrector, state) = (new ClockCorrector(settleTicks: 3), machine.Board.Current);
        for (var now = Start; now <= Start + Hour; now += stepMs)
        {
            Assert.Null(corrector.Next(state, now, mayPropose, isSoleVoter));
        }

        var tables = state.Tables.With(ClockTable.Empty.Advance(Start, Start + Hour));
        state = state with { LastStampMs = Start + Hour, Tables = tables };
        var proposedAt = Enumerable.Range(0, 9)
            .FirstOrDefault(tick => corrector.Next(state, Start + tick, mayPropose, isSoleVoter) is not null, -1);

        Assert.Equal(expectedTick, proposedAt);
    }
}
