namespace Quorate.Node.Tests.Peer;

/// <summary>Tests the peer messages that a member uses to fetch intact copies of its damaged values.</summary>
public sealed class ValueMessageTests
{
    internal static byte[] Request => Frame(PeerFrameKind.ValueRequest, lengths: [3, 500], []);

    internal static byte[] Response => Frame(PeerFrameKind.ValueResponse, lengths: [3, 500], [1, .. "abc"u8, 2]);

    [Fact]
    public void Truncated_response_is_rejected_at_every_length()
    {
        var body = Samples.BodyOf(Response);

        Assert.True(PeerCodec.TryReadValues(body, out _));
        Assert.DoesNotContain(
            Enumerable.Range(0, body.Length), cut => PeerCodec.TryReadValues(body.AsSpan(0, cut), out _));
    }

    [Theory]
    [InlineData(1, ValueMessage.BytesMax + 1, true)]
    [InlineData(2, ValueMessage.BytesMax, false)]
    [InlineData(ValueMessage.ValuesMax, 1, true)]
    [InlineData(ValueMessage.ValuesMax + 1, 1, false)]
    public void Request_over_the_value_count_or_total_size_limit_is_rejected(int count, int length, bool isAccepted)
    {
        var request = Frame(PeerFrameKind.ValueRequest, [.. Enumerable.Repeat(length, count)], []);

        Assert.Equal(isAccepted, PeerCodec.TryReadValues(Samples.BodyOf(request), out _));
    }

    private static byte[] Frame(PeerFrameKind kind, int[] lengths, byte[] copies) => Samples.Written(buffer =>
    {
        var start = PeerFrame.Begin(buffer, kind);
        Array.ForEach([Samples.Other.Value, Samples.Self.Value, 0UL], buffer.U64);
        buffer.U32((uint)lengths.Length);
        for (var i = 0u; i < lengths.Length; i++)
        {
            buffer.U64(40);
            Array.ForEach([i, (uint)lengths[i], 0x364B3FB7u], buffer.U32);
        }

        buffer.Bytes(copies);
        Assert.True(PeerFrame.End(buffer, start));
    });
}
