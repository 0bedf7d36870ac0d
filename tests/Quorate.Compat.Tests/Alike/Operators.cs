using Google.Protobuf;
using Quorate.Protocol;
using AlarmAction = Quorate.Protocol.AlarmRequest.Types.AlarmAction;

namespace Quorate.Compat.Tests.Alike;

/// <summary>
/// Makes random Cluster and Maintenance calls between the key/value calls. It adds only learners, because a single etcd
/// member would lose its quorum to a voter that never starts.
/// </summary>
internal sealed class Operators(Side etcd, Side quorate, Findings findings, int seed)
{
    private const ulong Nobody = 0xdead;

    private static readonly string[][] WrongUrls =
        [[], [""], ["127.0.0.1:1"], ["http://127.0.0.1"], ["ftp://127.0.0.1:1"], ["http://127.0.0.1:1/"]];

    private readonly Random _random = new(seed);
    private int _urls;

    /// <summary>
    /// Occasionally sends a random administrative request. Any alarm that it raises is cleared again.
    /// </summary>
    public Task SometimesAsync() => _random.Next(200) switch
    {
        0 => AlarmAsync(),
        < 11 => AskAboutMembersAsync(),
        11 => AskAsync(new StatusRequest()),
        12 => AskAsync(new HashRequest()),
        13 => AskAsync(new AuthenticateRequest { Name = "root", Password = "secret" }),
        14 when _random.Next(4) == 0 => AskAsync(new DefragmentRequest()),
        _ => Task.CompletedTask,
    };

    private async Task AskAboutMembersAsync()
    {
        // etcd 3.4 may drop a membership change that directly follows another. An alarm request goes through its log,
        // which separates the two.
        await AskAsync(new AlarmRequest());
        var (call, whom, wrong) = (_random.Next(9), _random.Next(4), WrongUrls[_random.Next(WrongUrls.Length)]);

        // URLs are never reused: etcd derives a member's id from its URLs and the second in which it is added.
        var fresh = $"http://127.{1 + (seed / 250 % 250)}.{seed % 250}.{++_urls}:1";
        await AskAsync(await RequestForAsync(etcd), await RequestForAsync(quorate));

        async Task<IMessage> RequestForAsync(Side side)
        {
            var members = (await side.ReadMembersAsync()).Members;
            var self = members.Single(static member => !member.IsLearner);
            var learner = members.FirstOrDefault(static member => member.IsLearner)?.ID ?? Nobody;
            var id = new[] { self.ID, Nobody, learner, learner }[whom];
            var url = whom == 0 ? self.PeerURLs[0] : fresh;
            return call switch
            {
                0 => new MemberAddRequest { PeerURLs = { wrong } },
                1 or 2 => new MemberAddRequest { PeerURLs = { url }, IsLearner = true },

                // Request the peer URL that the voter already uses, so that an update of a learner is rejected. If the
                // update succeeded, etcd 3.4 would clear the member's learner flag.
                3 => new MemberUpdateRequest { ID = id, PeerURLs = { self.PeerURLs } },
                4 => new MemberPromoteRequest { ID = id },
                5 or 6 => new MemberRemoveRequest { ID = id },
                7 => new MoveLeaderRequest { TargetID = id },
                _ => new MemberListRequest { Linearizable = whom < 2 },
            };
        }
    }

    private async Task AlarmAsync()
    {
        var (member, key) = ((ulong)_random.Next(3), ByteString.CopyFromUtf8("alarmed"));
        var type = _random.Next(2) == 0 ? AlarmType.Nospace : AlarmType.Corrupt;
        IMessage[] requests =
        [
            Alarm(AlarmAction.Activate, member),
            Alarm(AlarmAction.Activate, member),
            Alarm(AlarmAction.Deactivate, member + 1),
            new AlarmRequest { Alarm = (AlarmType)_random.Next(3) },
            new StatusRequest(),
            new PutRequest { Key = key },
            new TxnRequest { Failure = { new RequestOp { RequestPut = new PutRequest { Key = key } } } },
            new LeaseGrantRequest { ID = 99, TTL = 3600 },
            new DeleteRangeRequest { Key = key },
            Alarm(AlarmAction.Deactivate, member),
        ];
        foreach (var request in requests)
        {
            await AskAsync(request);
        }

        AlarmRequest Alarm(AlarmAction action, ulong id) => new() { Action = action, MemberID = id, Alarm = type };
    }

    private async Task AskAsync(IMessage theirs, IMessage? ours = null)
    {
        var answers = await Task.WhenAll(etcd.AskAsync(theirs), quorate.AskAsync(ours ?? theirs));
        findings.Judge(theirs, answers[0], answers[1]);
    }
}
