using System.Runtime.CompilerServices;
using System.Text;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Tests.Http;

/// <summary>Records the exact JSON of the admin routes, including the order of fields and which are omitted.</summary>
public sealed class AdminJsonTests
{
    private static readonly NodeId Self = new(FakeMember.Self), Other = new(FakeMember.Other), Third = new(0xc3);

    [Fact]
    public async Task Responses_match_the_golden_file()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var (text, distant) = (new StringBuilder(), new PeerFigures(Other, null!));
        distant.ProbeEchoed(TimeSpan.FromMilliseconds(295.126));
        distant.ProbeEchoed(TimeSpan.FromSeconds(5));

        foreach (var status in new[] { FakeMember.StatusOf(leader: 0), FakeMember.StatusOfOther(), TroubledLeader() })
        {
            api.Member.Status = status;
            foreach (var path in new[] { "/status", "/members", "/members/n2", "/leader", "/version" })
            {
                text.Append($"{path} {(await api.GetAsync(path)).Text}\n");
            }

            api.Member.Figures = new([distant, new(Third, null!)], default!, default!, 0, (0, 0), (0, 0))
            {
                LeaderPriorities = [(Other, 7)],
                Upgrade = new(3, 4, [Other, Self]),
            };
        }

        text.Replace($"\"pid\":{Environment.ProcessId}", "\"pid\":0").Replace($"\"{ProductVersion.Text}\"", "\"\"");
        GoldenText.Demand(GoldenPath(), text.ToString());
    }

    private static string GoldenPath([CallerFilePath] string source = "") => Path.ChangeExtension(source, ".txt");

    private static MemberStatus TroubledLeader()
    {
        var status = FakeMember.StatusOf(FakeMember.Self, noSpace: true);
        var silent = new FollowerStatus(Third, LogIndex.Zero, new(1), ProgressState.Probe, true, -1, 900);
        return status with
        {
            Raft = status.Raft with
            {
                HardState = new(new Term(3), Self),
                Followers = [.. status.Raft.Followers, silent],
                TransferTarget = Other,
                TicksInTerm = 11,
                TicksToElection = 12,
                VotesGranted = 1,
            },
            Members = [.. status.Members, new(Third, "n3 <\u00e9>", []) { IsAnnounced = true, Replaces = Other }],
            Connected = [Other, Third],
            Away = [new(Third, null, false) { TlsError = "expired" }],
            StateBytes = 13,
            QuotaBytes = 14,
            Memory = new(15 << 20, 16 << 20, 18 << 20, IsHigh: true, null),
            Disk = new(21, 20, 19),
            History = new(TimeSpan.FromSeconds(22), 23),
            Alarms = [new(FakeMember.Self, AlarmKind.NoSpace)],
            WaitingFor = ["n4"],
            InMemory = true,
            Damage = new(24, "a/b"),
            Recovered = new()
            {
                At = DateTimeOffset.UnixEpoch,
                Cluster = 25,
                From = new(26, Other, 27),
                Last = new(new Term(28), new LogIndex(30)),
                KnownCommitted = new(29),
                Doubts = ["a \"doubt\""],
                Program = "quorate",
            },
        };
    }
}
