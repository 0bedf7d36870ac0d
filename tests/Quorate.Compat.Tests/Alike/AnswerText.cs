using Google.Protobuf;
using Google.Protobuf.Collections;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Alike;

/// <summary>Formats responses for comparison: omits server ids, terms and times, and sorts unordered results.</summary>
internal static class AnswerText
{
    public static string Of(IMessage response)
    {
        if (HeaderOf(response) is { } header)
        {
            (header.ClusterId, header.MemberId, header.RaftTerm) = (0, 0, 0);
        }

        switch (response)
        {
            case LeaseTimeToLiveResponse { TTL: > 0 } look:
                look.TTL = look.GrantedTTL;
                Sort(look.Keys, static key => key.ToStringUtf8());
                break;
            case LeaseLeasesResponse list:
                Sort(list.Leases, static lease => $"{lease.ID:D19}");
                break;
            case HashKVResponse hash:
                // Ignore this field, because etcd before 3.6 does not return it.
                hash.HashRevision = 0;
                break;
            case HashResponse whole:
                whole.Hash = 0;
                break;
            case StatusResponse status:
                return $"{{ {status.Header} {status.Errors} learner={status.IsLearner} led={status.Leader != 0} }}";
            case MemberAddResponse added:
                added.Member.ID = 0;
                break;
        }

        if (response.Descriptor.FindFieldByName("members")?.Accessor.GetValue(response) is RepeatedField<Member> all)
        {
            SettleMembers(all);
        }

        return response.ToString()!;
    }

    /// <summary>Breaks sort ties by key. With more than 12 keys, etcd's sort is not stable.</summary>
    public static void SettleTies(RangeResponse range, RangeRequest.Types.SortTarget sortedBy)
    {
        var (run, before) = (0, "");
        var runs = new Dictionary<ByteString, int>();
        foreach (var kv in range.Kvs)
        {
            var value = sortedBy switch
            {
                RangeRequest.Types.SortTarget.Version => $"{kv.Version}",
                RangeRequest.Types.SortTarget.Create => $"{kv.CreateRevision}",
                RangeRequest.Types.SortTarget.Mod => $"{kv.ModRevision}",
                RangeRequest.Types.SortTarget.Value => kv.Value.ToBase64(),
                _ => kv.Key.ToBase64(),
            };
            run += value == before ? 0 : 1;
            before = value;
            runs[kv.Key] = run;
        }

        Sort(range.Kvs, kv => $"{runs[kv.Key]:D9}{kv.Key.ToStringUtf8()}");
    }

    /// <summary>The revision in the header, or 0 without a header.</summary>
    public static long RevisionOf(IMessage response) => HeaderOf(response)?.Revision ?? 0;

    // Clears member ids and the URLs of running members, because they differ between the clusters.
    private static void SettleMembers(RepeatedField<Member> members)
    {
        Assert.Equal(members.OrderBy(static member => member.ID), members.AsEnumerable());
        foreach (var member in members)
        {
            member.ID = 0;
            if (member.Name.Length > 0)
            {
                member.PeerURLs.Clear();
                member.ClientURLs.Clear();
            }
        }

        Sort(members, static member => member.Name);
    }

    private static ResponseHeader? HeaderOf(IMessage response) =>
        response.Descriptor.FindFieldByName("header")?.Accessor.GetValue(response) as ResponseHeader;

    private static void Sort<T>(RepeatedField<T> list, Func<T, string> by)
    {
        var sorted = list.OrderBy(by, StringComparer.Ordinal).ToList();
        list.Clear();
        list.Add(sorted);
    }
}
