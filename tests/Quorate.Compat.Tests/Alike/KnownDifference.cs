using Google.Protobuf;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Alike;

/// <summary>
/// An intended difference from the etcd under test. An entry that no longer matches anything fails the tests.
/// </summary>
/// <param name="Reason">Why Quorate differs.</param>
/// <param name="EndsWith">The first version of etcd that answers as Quorate does; null when none does.</param>
/// <param name="Explains">Matches the request, etcd's response and Quorate's response.</param>
internal sealed record KnownDifference(
    string Reason, Version? EndsWith, Func<IMessage, string, string, bool> Explains)
{
    public static readonly IReadOnlyList<KnownDifference> All =
    [
        new("the compacted revision itself can be read, and has a hash", new Version(3, 5), static (request, etcd, _) =>
            request is HashKVRequest && etcd.EndsWith("has been compacted", StringComparison.Ordinal)),
        new("answers about alarms have a header", new Version(3, 5), static (request, etcd, quorate) =>
            request is AlarmRequest && etcd == "{" + BodyOf(quorate).TrimStart(',')),
        new("an order that does not exist is refused", new Version(3, 5), static (request, _, quorate) =>
            request is RangeRequest && quorate.EndsWith("invalid sort option", StringComparison.Ordinal)),
        new("a lock or a campaign that fails has the code of what has failed; etcd's server asks itself as a client, "
            + "and loses the code on the way",
            null, static (request, etcd, quorate) =>
                request is LockRequest or CampaignRequest or ProclaimRequest
                && etcd.StartsWith("Unknown", StringComparison.Ordinal)
                && TextOf(etcd) == TextOf(quorate)),
        new("who has lost its key while it waited for a lock is told so",
            new Version(3, 5), static (request, _, quorate) => request is LockRequest
                && quorate.EndsWith("session is expired", StringComparison.Ordinal)),
        new("a campaign names the revision at which it has won, and etcd the one at which it began", null,
            static (request, etcd, quorate) => request is CampaignRequest && etcd.StartsWith('{')
                && (quorate.EndsWith("session is expired", StringComparison.Ordinal)
                    || BodyOf(etcd) == BodyOf(quorate))),
    ];

    private static string BodyOf(string answer) => answer[(answer.IndexOf('}', StringComparison.Ordinal) + 1)..];

    private static string TextOf(string refusal) => refusal[(refusal.IndexOf(':', StringComparison.Ordinal) + 1)..];
}
