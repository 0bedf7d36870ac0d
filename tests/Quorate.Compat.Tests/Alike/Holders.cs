using System.Globalization;
using Google.Protobuf;
using Quorate.Protocol;
using Cluster = Quorate.TestKit.Cluster;

namespace Quorate.Compat.Tests.Alike;

/// <summary>
/// Compares how etcd and Quorate handle Lock and Campaign calls, which block until they succeed. Each waiting call has
/// a key in the store. This class reads those keys to find the call that is first in line, and expects both servers to
/// complete that call.
/// </summary>
internal sealed class Holders(Side etcd, Side quorate, Seen seen, Findings findings)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly List<Wait> _waits = [];

    public static ByteString KeyOf(ByteString name, long lease) => ByteString.CopyFromUtf8(
        string.Create(CultureInfo.InvariantCulture, $"{name.ToStringUtf8()}/{lease:x}"));

    /// <summary>
    /// Sends a Lock or Campaign request to both servers. If a call with the same name and lease is already waiting,
    /// cancels that call instead and sends nothing.
    /// </summary>
    public async Task EnterAsync(IMessage request, ByteString name, long lease)
    {
        var key = KeyOf(name, lease);
        if (_waits.Find(wait => wait.Key == key) is { } earlier)
        {
            await GiveUpAsync(earlier);
            return;
        }

        var gaveUp = new CancellationTokenSource();
        var (theirs, ours) = (etcd.AskAsync(request, gaveUp.Token), quorate.AskAsync(request, gaveUp.Token));
        var created = await FindOwnAsync(etcd, key, theirs);
        await FindOwnAsync(quorate, key, ours);
        var leader = new LeaderKey { Name = name, Key = key, Lease = lease, Rev = created };
        _waits.Add(new Wait(request, leader, theirs, ours, gaveUp));
        await SettleAsync();
    }

    /// <summary>
    /// Awaits and compares both servers' responses to each call that is first in line for its lock or election.
    /// </summary>
    public async Task SettleAsync()
    {
        foreach (var wait in _waits.ToArray())
        {
            if (wait.Leader.Rev > 0 && await HasOlderAsync(wait.Leader))
            {
                continue;
            }

            findings.Judge(wait.Request, await PatientlyAsync(wait.Etcd), await PatientlyAsync(wait.Quorate));
            if (wait.Request is CampaignRequest)
            {
                seen.Leaders.Add(wait.Leader);
            }

            Forget(wait);
        }

        seen.SomebodyWaits = _waits.Count > 0;
    }

    /// <summary>Cancels all waiting calls.</summary>
    public async Task GiveUpAsync()
    {
        while (_waits.Count > 0)
        {
            await GiveUpAsync(_waits[0]);
        }
    }

    private static async Task<string> PatientlyAsync(Task<string> answer) =>
        await Task.WhenAny(answer, Task.Delay(Patience)) == answer ? await answer : "still waits";

    // Waits until a Lock or Campaign call has created its key, and returns the key's create revision. Returns 0 if the
    // call has ended and the key does not exist.
    private static async Task<long> FindOwnAsync(Side side, ByteString key, Task<string> answer)
    {
        var created = 0L;
        await Cluster.WaitAsync($"key {key.ToStringUtf8()} at {side.Name}", Patience, async () =>
        {
            var hasEnded = answer.IsCompleted;
            var found = await side.ReadAsync(new RangeRequest { Key = key });
            created = found.Count > 0 ? found[0].CreateRevision : 0;
            return created > 0 || hasEnded;
        });
        return created;
    }

    private async Task<bool> HasOlderAsync(LeaderKey leader)
    {
        var name = leader.Name.ToStringUtf8();
        var older = await etcd.ReadAsync(new RangeRequest
        {
            Key = ByteString.CopyFromUtf8($"{name}/"),
            RangeEnd = ByteString.CopyFromUtf8($"{name}0"),
            MaxCreateRevision = leader.Rev - 1,
        });
        return older.Count > 0;
    }

    private async Task GiveUpAsync(Wait wait)
    {
        await wait.GaveUp.CancelAsync();
        foreach (var (side, answer) in new[] { (etcd, wait.Etcd), (quorate, wait.Quorate) })
        {
            await answer;
            await Cluster.WaitAsync($"end of {wait.Key.ToStringUtf8()} at {side.Name}", Patience, async () =>
                (await side.ReadAsync(new RangeRequest { Key = wait.Key })).Count == 0);
        }

        Forget(wait);
        await SettleAsync();
    }

    private void Forget(Wait wait)
    {
        wait.GaveUp.Dispose();
        _waits.Remove(wait);
    }

    private sealed record Wait(
        IMessage Request, LeaderKey Leader, Task<string> Etcd, Task<string> Quorate, CancellationTokenSource GaveUp)
    {
        public ByteString Key => Leader.Key;
    }
}
