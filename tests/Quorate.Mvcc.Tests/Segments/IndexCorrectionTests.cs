namespace Quorate.Mvcc.Tests;

/// <summary>One flipped bit in a segment's index is corrected, and wider damage is not.</summary>
public sealed class IndexCorrectionTests
{
    private readonly byte[] _index = new byte[2 * SegmentRow.BytesOf(keyLength: 3, valueLength: 0)];
    private readonly SegmentInfo _info;

    public IndexCorrectionTests()
    {
        for (var i = 0; i < 2; i++)
        {
            var version = new KvRow { Key = "key"u8, CreateRevision = 2, ModRevision = 2 + i, Version = 1 + i };
            new SegmentRow { Version = version, ValueLength = 10 }.Write(_index.AsSpan(i * _index.Length / 2));
        }

        _info = new SegmentInfo(1, Rows: 2, IndexOffset: 28, _index.Length, StateFormat.Checksum(0, _index), 0);
    }

    [Fact]
    public void Any_single_bit_flip_is_corrected_and_a_double_flip_is_not()
    {
        for (var bit = 0; bit < 8 * _index.Length; bit++)
        {
            var one = _index.ToArray();
            one[bit / 8] ^= (byte)(1 << (bit % 8));
            byte[] two = [(byte)(one[0] ^ 1), .. one[1..]];

            Assert.True(IndexCorrection.TryCorrect(_info, one));
            Assert.Equal(_index, one);
            Assert.False(IndexCorrection.TryCorrect(_info, two));
        }
    }

    [Theory]
    [InlineData(0x00)]
    [InlineData(0xFF)]
    public void Malformed_index_is_rejected_even_if_flipping_one_bit_makes_its_checksum_match(byte garbage)
    {
        _index.AsSpan(40, 40).Fill(garbage);
        var info = _info with { IndexChecksum = StateFormat.Checksum(0, _index) };
        _index[^1] ^= 1;

        Assert.False(IndexCorrection.TryCorrect(info, _index));
    }
}
