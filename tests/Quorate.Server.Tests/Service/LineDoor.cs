using System.Text;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Tests.Service;

/// <summary>
/// A test frontend with a one-line text protocol, to show that the service layer does not depend on HTTP. It leaves
/// limits, leader handling, retries and rejections to the service layer.
/// </summary>
internal sealed class LineDoor(KvCalls kv, ClusterCalls cluster, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Answers <c>PUT KEY VALUE</c>, <c>GET KEY</c> and <c>MEMBERS</c>.</summary>
    public async Task<string> AnswerAsync(string line)
    {
        var words = line.Split(' ', 3);
        var options = new CallOptions(Deadline.After(time, Patience), Caller.Node)
        {
            Wait = Patience,
        };
        return words switch
        {
            ["PUT", var key, var value] => Print(
                await kv.WriteAsync(new PutCommand(Bytes(key), Bytes(value)), options),
                static result => $"OK {result.Revision}"),
            ["GET", var key] => Print(
                await kv.GetAsync(Bytes(key), options),
                static found => found.Exists ? $"VALUE {Encoding.UTF8.GetString(found.Kv.Value.Span)}" : "NONE"),
            ["MEMBERS"] => string.Join(' ', cluster.Status.Members.Select(member => member.Name).Prepend("MEMBERS")),
            _ => "ERROR InvalidArgument: say PUT KEY VALUE, GET KEY or MEMBERS",
        };
    }

    private string Print<T>(Outcome<T> outcome, Func<T, string> print) => outcome.TryGet(out var value, out var refused)
        ? print(value)
        : $"ERROR {refused.Code}: {cluster.Explain(refused).Message}";

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
