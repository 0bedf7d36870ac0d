using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node.Tests.Checks;

/// <summary>The encoding of health reports between members, and how the voters' state hashes are compared.</summary>
public sealed class VitalsTests
{
    // An empty list of stalled members, the memory limit and the disk headroom.
    private const int LaterBytes = 2 + 8 + 8;

    internal static Vitals Sample { get; } = Of(1, 'a') with
    {
        Applied = new EntryId(new Term(2), new LogIndex(8)),
        AllowsRepair = true,
        QuotaBytes = 77,
        CompactRevision = Revision.NeverCompacted,
        Records = HashMarks.None.With(4, 40).With(5, 50),
    };

    [Fact]
    public void Health_report_round_trips_and_is_rejected_if_truncated()
    {
        var buffer = new PeerBuffer();

        Assert.True(PeerCodec.TryWriteVitals(buffer, new NodeId(2), Sample));

        var body = buffer.Written[PeerFrame.EnvelopeBytes..].ToArray();
        Assert.True(PeerCodec.TryReadVitals(body, out var read));
        Assert.Equal(Sample.ToString(), read.ToString());
        Assert.DoesNotContain(
            Enumerable.Range(0, body.Length), cut => PeerCodec.TryReadVitals(body.AsSpan(0, cut), out _));
    }

    // A trailing flag is compatible with the previous release, which ignores trailing bytes and sends none.
    [Fact]
    public void Low_memory_flag_is_encoded_as_one_extra_byte_at_the_end()
    {
        var (plain, flagged) = (new PeerBuffer(), new PeerBuffer());

        Assert.True(PeerCodec.TryWriteVitals(plain, new NodeId(2), Sample));
        Assert.True(PeerCodec.TryWriteVitals(flagged, new NodeId(2), Sample with { IsShortOfMemory = true }));

        var body = flagged.Written[PeerFrame.EnvelopeBytes..].ToArray();
        Assert.Equal([.. plain.Written[PeerFrame.EnvelopeBytes..], 1], body);
        Assert.True(PeerCodec.TryReadVitals(body, out var read));
        Assert.True(read.IsShortOfMemory);
    }

    [Fact]
    public void First_contact_is_a_flag_that_earlier_releases_ignore()
    {
        var (plain, flagged) = (new PeerBuffer(), new PeerBuffer());

        Assert.True(PeerCodec.TryWriteVitals(plain, new NodeId(2), Sample));
        Assert.True(PeerCodec.TryWriteVitals(flagged, new NodeId(2), Sample with { IsFirstContact = true }));

        var body = flagged.Written[PeerFrame.EnvelopeBytes..].ToArray();
        Assert.Equal([.. plain.Written[PeerFrame.EnvelopeBytes..], 128], body);
        Assert.True(PeerCodec.TryReadVitals(body, out var read));
        Assert.True(read.IsFirstContact);
    }

    [Fact]
    public void Leader_priority_follows_the_fields_that_the_previous_release_reads()
    {
        var (plain, extended) = (new PeerBuffer(), new PeerBuffer());
        var candidacy = new Candidacy(Priority: 7, IsReady: true, IsYielding: false, [new NodeId(3)]);

        Assert.True(PeerCodec.TryWriteVitals(plain, new NodeId(2), Sample));
        Assert.True(PeerCodec.TryWriteVitals(extended, new NodeId(2), Sample with { Candidacy = candidacy }));

        var body = extended.Written[PeerFrame.EnvelopeBytes..].ToArray();
        byte[] added = [7, 0, 0, 0, 1, 0, 1, 3, 0, 0, 0, 0, 0, 0, 0];
        body = body[..^LaterBytes];
        Assert.Equal([.. plain.Written[PeerFrame.EnvelopeBytes..], 16, .. added], body);
        Assert.True(PeerCodec.TryReadVitals(body, out var read));
        Assert.Equivalent(candidacy, read.Candidacy);
        Assert.DoesNotContain(
            Enumerable.Range(1, added.Length), cut => PeerCodec.TryReadVitals(body.AsSpan(..^cut), out _));
    }

    [Fact]
    public void Stalled_members_follow_the_fields_that_the_previous_release_reads()
    {
        var (plain, extended) = (new PeerBuffer(), new PeerBuffer());
        var vitals = Sample with { Candidacy = new Candidacy(Priority: 0, IsReady: true, IsYielding: false, []) };
        var stalls = new StallReport([new(new NodeId(3), StallCause.Link)], BlocksQuorum: true);

        Assert.True(PeerCodec.TryWriteVitals(plain, new NodeId(2), vitals));
        Assert.True(PeerCodec.TryWriteVitals(extended, new NodeId(2), vitals with { Stalls = stalls }));

        var body = extended.Written[PeerFrame.EnvelopeBytes..^16].ToArray();
        byte[] added = [1, 1, 3, 0, 0, 0, 0, 0, 0, 0, 2];
        Assert.Equal([.. plain.Written[PeerFrame.EnvelopeBytes..^LaterBytes], .. added], body);
        Assert.True(PeerCodec.TryReadVitals(body, out var read));
        Assert.Equal(stalls, read.Stalls);
        Assert.DoesNotContain(
            Enumerable.Range(1, added.Length - 1), cut => PeerCodec.TryReadVitals(body.AsSpan(..^cut), out _));
    }

    [Fact]
    public void Memory_limit_and_disk_headroom_are_unlimited_in_a_report_of_the_previous_release()
    {
        var (buffer, candidacy) = (new PeerBuffer(), new Candidacy(Priority: 0, IsReady: true, IsYielding: false, []));
        var vitals = Sample with { Candidacy = candidacy, MemoryLimitBytes = 5, DiskHeadroomBytes = 6 };
        Assert.True(PeerCodec.TryWriteVitals(buffer, new NodeId(2), vitals));

        Assert.True(PeerCodec.TryReadVitals(buffer.Written[PeerFrame.EnvelopeBytes..], out var read));
        Assert.True(PeerCodec.TryReadVitals(buffer.Written[PeerFrame.EnvelopeBytes..^LaterBytes], out var old));

        Assert.Equal((5, 6), (read.MemoryLimitBytes, read.DiskHeadroomBytes));
        Assert.Equal((long.MaxValue, long.MaxValue), (old.MemoryLimitBytes, old.DiskHeadroomBytes));
    }

    // Each character stands for one voter, starting with the local member. A letter is that voter's state hash. '?'
    // means that the voter has no hash for the compared log index, and '-' that it has sent no report.
    [Theory]
    [InlineData("aaa", false, false)]
    [InlineData("abb", true, false)]
    [InlineData("aab", false, false)]
    [InlineData("ab?", false, false)]
    [InlineData("ab-", false, true)]
    [InlineData("abc", false, true)]
    [InlineData("ab", false, true)]
    [InlineData("a--", false, false)]
    [InlineData("abb--", false, true)]
    [InlineData("abbbc", true, false)]
    public void State_hash_of_a_member_is_declared_wrong_only_if_a_majority_agrees_on_another(
        string hashes, bool isOutvoted, bool isDeadlock)
    {
        var all = hashes.Select(static (hash, at) => Of(at + 1, hash)).ToArray();

        var census = new ClusterVitals(
            new ClusterConfig(all.Select(static vitals => vitals.Member)),
            [.. all.Where((_, at) => hashes[at] != '-')]);

        Assert.Equal(isOutvoted, census.FindOutvoted(all[0]) is not null);
        Assert.Equal(isDeadlock, census.FindDeadlock(all[0]) is not null);
    }

    private static Vitals Of(int member, char hash) =>
        new() { Member = new NodeId((ulong)member), Entries = HashMarks.None.With(hash == '?' ? 4UL : 8UL, hash) };
}
