using System.Text;
using Quorate.Node;

namespace Quorate.Server.Tests.OddRequests;

/// <summary>
/// Generates the field values of one fuzzed request. Many values refer to things that exist in the cluster. Otherwise,
/// validation would always fail at the first field and never reach the rest.
/// </summary>
/// <param name="seed">The random seed.</param>
/// <param name="status">A member's status at the start of this round of fuzzing.</param>
/// <param name="addresses">The addresses to use in fields that a node may dial.</param>
internal sealed class OddValues(int seed, MemberStatus status, OddAddresses addresses)
{
    /// <summary>The IDs of the leases that exist at the start of each round of fuzzing.</summary>
    public static readonly long[] Leases = [1, 2, -1, long.MinValue];

    private static readonly long[] Extremes =
    [
        -1, -2, 255, 256, 65_536, int.MaxValue, int.MinValue, int.MaxValue + 1L, uint.MaxValue, 9_000_000_000,
        9_000_000_001, long.MaxValue / 1000, long.MaxValue - 1, long.MaxValue, long.MinValue, long.MinValue + 1,
    ];

    private static readonly byte[][] OddKeys =
        [[0], [0, 0], [0xff], [0xff, 0xff], [0x61, 0], [0x61, 0xff], [0xc3, 0x28], [1, 0, 0, 0, 0, 0, 0, 0x80]];

    private static readonly string[] Texts =
    [
        "", " ", "x", "0", "-1", "a/b", "%", "%zz", "..", "\"\\", "{0}", "line\nbreak", "\0", "ü", "שרת1", "\u202e",
        "\ufffd", "🌳", "3.6", "3.6.0", "3.5.0-x", "3.", "99999999999.1",
        new('x', 129), new('ü', 300), new('x', 1200),
    ];

    private readonly Random _random = new(seed);

    /// <summary>
    /// Whether fuzzed requests may name members that are running. Turn this off where a valid request could remove or
    /// stop such a member, and so end the test early.
    /// </summary>
    public bool NamesRunningMembers { get; set; } = true;

    /// <summary>Whether keys and values may be too long for a URL or a small JSON body.</summary>
    public bool MayBeLarge { get; set; }

    public OddAddresses Addresses => addresses;

    public bool Chance(double chance) => _random.NextDouble() < chance;

    public int Below(int limit) => _random.Next(limit);

    public T Pick<T>(params IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    public string Text() => Pick(Texts);

    public string Address() => Pick(Chance(0.4) ? addresses.Plain : addresses.Odd);

    public long Number() => Below(4) switch
    {
        0 => 0,
        1 or 2 => Below(5),
        _ => Pick(Extremes),
    };

    public long Lease() => Chance(0.7) ? Pick(Leases) : Number();

    public long Revision() => Chance(0.5) ? status.Revision.Value - Below(8) + 1 : Number();

    public ulong MemberId() => Member()?.Id.Value ?? (ulong)Number();

    public string MemberName() => Member() is not { } member ? Text()
        : member.Name.Length > 0 && Chance(0.5) ? member.Name
        : $"{member.Id.Value:x}";

    public byte[] Bytes() => Below(20) switch
    {
        < 2 => [],
        < 12 => [(byte)('a' + Below(4))],
        < 17 => Pick(OddKeys),
        17 when MayBeLarge && Chance(0.05) => new byte[Pick(65_535, 65_536, 1_100_000)],
        _ => Encoding.UTF8.GetBytes(Text()),
    };

    /// <summary>
    /// Picks a length for a list in a request: usually 0 to 3, and occasionally at or just over a size limit.
    /// </summary>
    public int Count() => Chance(0.02) ? Pick(9, 65, 128, 129) : Pick(0, 1, 1, 1, 2, 3);

    private MemberInfo? Member()
    {
        MemberInfo[] members = [.. status.Members.Where(member => NamesRunningMembers || member.IsAnnounced)];
        return members.Length > 0 && Chance(0.7) ? Pick(members) : null;
    }
}
