using System.Globalization;
using Google.Protobuf;
using Quorate.Compat.Tests.Alike;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Etcdctl;

/// <summary>Runs etcdctl against one of the two clusters being compared: etcd or Quorate.</summary>
internal sealed class EtcdctlSide(Side side, IReadOnlyList<string> urls, string form) : IDisposable
{
    // Fragments of transient error messages. They occur during a leader change, or when etcd rejects a membership
    // change because its peers have only just connected.
    private static readonly string[] Passing = ["unhealthy cluster", "not leader", "no leader endpoint", "too long"];

    private readonly TempFolder _folder = new();
    private readonly Masks _masks = new();
    private readonly Side[] _sides = [side, .. urls.Skip(1).Select(url => new Side(side.Name, url))];
    private MemberListResponse _members = new();
    private long _begin;
    private int _urls;

    /// <summary>Reads the member list and empties the store.</summary>
    public async Task BeginAsync()
    {
        await side.ClearAsync();
        await CatchUpAsync();
        await LookAtMembersAsync();
        _begin = side.Revision;
    }

    /// <summary>What a call prints, and its exit code.</summary>
    public async Task<string> AskAsync(EtcdctlCall call)
    {
        var (answer, url) = ("", $"http://127.1.{(int)form[0]}.{++_urls}:1");
        var self = _members.Members.Single(member => member.ID == _members.Header.MemberId);
        var learner = _members.Members.FirstOrDefault(static member => member.IsLearner);
        var words = call.Words
            .Replace("{self}", $"{self.ID:x}", StringComparison.Ordinal)
            .Replace("{own}", self.PeerURLs[0], StringComparison.Ordinal)
            .Replace("{learner}", $"{learner?.ID:x}", StringComparison.Ordinal)
            .Replace("{url}", url, StringComparison.Ordinal)
            .Replace("{folder}", _folder, StringComparison.Ordinal);
        if (call.IsAlarmed)
        {
            await side.AskAsync(new AlarmRequest
            {
                Action = AlarmRequest.Types.AlarmAction.Activate,
                MemberID = self.ID,
                Alarm = AlarmType.Nospace,
            });
        }

        await TestKit.Cluster.WaitAsync($"settled answer to {words}", TimeSpan.FromMinutes(2), async () =>
        {
            answer = await AskOnceAsync(call with { Words = words });
            return !Passing.Any(answer.Contains);
        });
        return answer;
    }

    public void Dispose()
    {
        Array.ForEach(_sides, static member => member.Dispose());
        _folder.Dispose();
    }

    // Waits for all members to catch up. etcdctl picks any member, and leases, client URLs, hashes and serializable
    // reads come from that member's local state.
    private Task CatchUpAsync() => Task.WhenAll(_sides.Select(static member =>
        TestKit.Cluster.WaitAsync($"linearizable read at {member.Name}", TimeSpan.FromMinutes(2), async () =>
            await member.AskAsync(new RangeRequest { Key = ByteString.CopyFromUtf8("a") }) is ['{', ..])));

    private async Task LookAtMembersAsync()
    {
        // Use an alarm request as a barrier. It goes through etcd's log, so once it returns, the member has applied the
        // previous membership change and is ready for the next.
        await side.AskAsync(new AlarmRequest());
        _members = await side.ReadMembersAsync();
        _masks.Learn(_members);
    }

    private async Task<string> AskOnceAsync(EtcdctlCall call)
    {
        var lease = (await side.ReadLeasesAsync()).FirstOrDefault();
        var words = call.Words
            .Replace("{lease}", lease.ToString("x", CultureInfo.InvariantCulture), StringComparison.Ordinal)
            .Replace("{begin}", (_begin + 1).ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
            .Replace("{revision}", side.Revision.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);

        // Use only the first endpoint for these commands. A snapshot comes from one member, and in etcd 3.4 the member
        // list may depend on which member is asked.
        var asked = call.Command is "snapshot" or "member" ? urls.Take(1) : urls;
        var endpoints = string.Join(',', asked.Select(static url => new Uri(url).Authority));

        // etcd 3.4 omits the header from alarm responses, and every format except "simple" would print it.
        var shown = call.Command == "alarm" ? "simple" : form;

        // A watch dies of the signal at once, so wait for the last line of its event.
        var until = call is { Command: "watch", Until: { } value } && form == "fields"
            ? $"{value}\"\n\"Lease\""
            : call.Until;
        var run = await EtcdctlRun.OfAsync(
            [.. words.Split(' '), "--endpoints", endpoints, "-w", shown],
            call.Input.Replace("{begin}", $"{_begin + 1}", StringComparison.Ordinal), until);
        await CatchUpAsync();
        if (call.Command is "member" or "move-leader")
        {
            await LookAtMembersAsync();
        }

        // The command may have granted a lease. Fetch its id from the server, so that it can be masked in the output.
        lease = lease == 0 ? (await side.ReadLeasesAsync()).FirstOrDefault() : lease;
        var output = run.Output.Replace(_folder, "FOLDER", StringComparison.Ordinal);
        var errors = run.Errors.Split('\n').Where(static line => !line.StartsWith('{'));
        return $"{_masks.Apply(call, output, lease)}\n{_masks.Apply(call, string.Join('\n', errors), lease)}\n"
            + $"exit code {run.ExitCode}";
    }
}
