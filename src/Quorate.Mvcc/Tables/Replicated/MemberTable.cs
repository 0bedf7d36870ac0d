using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// The replicated table of members: the last committed configuration, as opaque bytes, and the name and client URLs
/// that each member has published. Immutable; every change creates a new table.
/// </summary>
public sealed class MemberTable : ReplicatedTable
{
    /// <summary>The default maximum number of members with published attributes.</summary>
    public const int MembersMax = StateLimits.DefaultPublishersMax;

    private const byte ConfigRow = 1;
    private const byte MemberRow = 2;
    private const int ConfigFixedBytes = 1 + sizeof(ulong);

    /// <summary>The table of a new store.</summary>
    public static readonly MemberTable Empty = new(0, default, []);

    private readonly MemberAttributes[] _members;

    internal MemberTable(ulong configIndex, ReadOnlyMemory<byte> configBytes, MemberAttributes[] members)
    {
        ConfigIndex = configIndex;
        ConfigBytes = configBytes;
        _members = members;
    }

    /// <summary>The index of the last committed configuration entry; 0 if there was none.</summary>
    public ulong ConfigIndex { get; }

    /// <summary>The payload of the last committed configuration entry.</summary>
    public ReadOnlyMemory<byte> ConfigBytes { get; }

    /// <summary>The name and client URLs that each member has published, by ascending member id.</summary>
    public IReadOnlyList<MemberAttributes> Members => _members;

    /// <inheritdoc/>
    internal override string Name => "members";

    /// <inheritdoc/>
    internal override int Rows => _members.Length + (ConfigIndex == 0 ? 0 : 1);

    /// <summary>Returns the name and client URLs that a member has published, or null.</summary>
    public MemberAttributes? Find(ulong id)
    {
        var at = PlaceOf(id);
        return at >= 0 ? _members[at] : null;
    }

    /// <inheritdoc/>
    internal override int RowLength(int row) => IsConfig(row)
        ? ConfigFixedBytes + ConfigBytes.Length
        : 1 + CommandWriter.BodyLength(CommandOf(row));

    /// <inheritdoc/>
    internal override void WriteRow(int row, Span<byte> target)
    {
        if (IsConfig(row))
        {
            target[0] = ConfigRow;
            BinaryPrimitives.WriteUInt64LittleEndian(target[1..], ConfigIndex);
            ConfigBytes.Span.CopyTo(target[ConfigFixedBytes..]);
            return;
        }

        target[0] = MemberRow;
        new CommandWriter(target[1..]).WriteBody(CommandOf(row));
    }

    /// <inheritdoc/>
    internal override ReplicatedTable WithRow(ReadOnlySpan<byte> row, in StateLimits limits)
    {
        if (row[0] == ConfigRow)
        {
            Require(
                ConfigIndex == 0 && _members.Length == 0 && row.Length >= ConfigFixedBytes,
                "has one configuration, and first");
            return WithConfig(
                BinaryPrimitives.ReadUInt64LittleEndian(row[1..]), row[ConfigFixedBytes..].ToArray());
        }

        Require(row[0] == MemberRow, "has rows for the configuration and for members");
        var reader = new CommandReader(row[1..].ToArray());
        var publish = reader.ReadMemberPublish();
        Require(publish is not null, "has rows that end where they should");
        Require(_members.Length == 0 || _members[^1].Id < publish!.MemberId, "has its members by ascending id");
        var attributes = new MemberAttributes(publish!.MemberId, publish.Name, publish.ClientUrls);
        Require(TryPublish(attributes, limits, out var table), "is not larger than it may be");
        return table;
    }

    internal MemberTable WithConfig(ulong index, ReadOnlyMemory<byte> bytes) => new(index, bytes, _members);

    /// <summary>
    /// Returns a table that keeps the names and client URLs of only the given members, so that removed members do not
    /// accumulate. The ids must be ascending. An empty list keeps all members.
    /// </summary>
    internal MemberTable WithoutOthers(ReadOnlySpan<ulong> members)
    {
        var kept = new List<MemberAttributes>(_members.Length);
        foreach (var member in _members)
        {
            if (members.IsEmpty || members.BinarySearch(member.Id) >= 0)
            {
                kept.Add(member);
            }
        }

        return kept.Count == _members.Length ? this : new MemberTable(ConfigIndex, ConfigBytes, [.. kept]);
    }

    /// <summary>The table with one member's attributes replaced or added; false when it is full.</summary>
    internal bool TryPublish(MemberAttributes attributes, in StateLimits limits, out MemberTable table)
    {
        var at = PlaceOf(attributes.Id);
        table = this;
        if (at >= 0)
        {
            var replaced = (MemberAttributes[])_members.Clone();
            replaced[at] = attributes;
            table = new MemberTable(ConfigIndex, ConfigBytes, replaced);
            return true;
        }

        if (_members.Length >= limits.PublishersMax)
        {
            return false;
        }

        table = new MemberTable(ConfigIndex, ConfigBytes, [.. _members[..~at], attributes, .. _members[~at..]]);
        return true;
    }

    private bool IsConfig(int row) => ConfigIndex != 0 && row == 0;

    private MemberPublishCommand CommandOf(int row)
    {
        var member = _members[row - (ConfigIndex == 0 ? 0 : 1)];
        return new MemberPublishCommand(member.Id, member.Name, member.ClientUrls);
    }

    // Returns the index of the member or, if it is absent, the bitwise complement of the insertion index.
    private int PlaceOf(ulong id)
    {
        var low = 0;
        var high = _members.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_members[middle].Id < id)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low < _members.Length && _members[low].Id == id ? low : ~low;
    }
}
