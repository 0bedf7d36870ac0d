using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Derives cluster and member ids from the initial member list.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MemberList
{
    /// <summary>
    /// Computes the ids of a new cluster. They depend only on the token and the list, so all initial members derive the
    /// same ids and the same first log entry without communicating.
    /// </summary>
    /// <param name="token">Distinguishes clusters that have the same list.</param>
    /// <param name="list">Names and peer URLs. A repeated name has several URLs.</param>
    /// <exception cref="ArgumentException">Two members hash to the same id.</exception>
    public static (UInt128 ClusterId, IReadOnlyList<MemberInfo> Members) FromStartList(
        string token, IReadOnlyList<StartMember> list)
    {
        var members = new List<MemberInfo>(list.Count);
        foreach (var (name, urls) in list)
        {
            members.Add(new MemberInfo(IdOf(token, name, urls), name, [.. urls.Order(StringComparer.Ordinal)]));
        }

        members.Sort((left, right) => left.Id.CompareTo(right.Id));
        for (var i = 1; i < members.Count; i++)
        {
            if (members[i].Id == members[i - 1].Id)
            {
                throw new ArgumentException($"{members[i - 1]} and {members[i]} have the same id.", nameof(list));
            }
        }

        var cluster = Hash($"cluster\n{token}\n{Convert.ToHexString(new Roster(members, []).ToBytes())}");
        return (cluster == UInt128.Zero ? UInt128.One : cluster, members);
    }

    /// <summary>
    /// Computes the id of a restored cluster, by replacing the low 64 bits of the id with a hash of the restored state.
    /// The original cluster and clusters restored from other files thus have different ids, and their members are
    /// rejected as peers.
    /// </summary>
    internal static UInt128 WithState(UInt128 cluster, StateImport state) => new(
        (ulong)(cluster >> 64),
        (ulong)Hash($"restored\n{cluster}\n{state.Hash}\n{state.Revision}\n{state.CompactRevision}") | 1);

    /// <summary>Whether a cluster was bootstrapped or restored with this token and initial member list.</summary>
    internal static bool IsFrom(UInt128 cluster, string token, IReadOnlyList<StartMember> list) =>
        HaveSameList(FromStartList(token, list).ClusterId, cluster);

    /// <summary>
    /// Whether two clusters were bootstrapped or restored with the same token and initial member list.
    /// </summary>
    internal static bool HaveSameList(UInt128 cluster, UInt128 other) =>
        cluster >> 64 == other >> 64 && cluster >> 64 != 0;

    /// <summary>The member id of one entry of a list.</summary>
    internal static NodeId IdOf(string token, string name, IReadOnlyList<string> peerUrls)
    {
        var id = (ulong)Hash($"member\n{token}\n{name}\n{string.Join('\n', peerUrls.Order(StringComparer.Ordinal))}");
        return new NodeId(id == 0 ? 1 : id);
    }

    private static UInt128 Hash(string text)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(text), hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }
}

/// <summary>One entry of the initial member list: <c>name=url[,name=url...]</c>.</summary>
/// <param name="Name">The member's name.</param>
/// <param name="PeerUrls">The URLs of its peer listener.</param>
public sealed record StartMember(string Name, IReadOnlyList<string> PeerUrls);
